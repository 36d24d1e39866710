/** Tests the saved index, and how it lets a store open without reading all records. */

import { once } from 'node:events'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'

import { describe, expect, test } from 'vitest'

import { findDamage } from '../../../src/storage/leveldb/level-files.ts'
import type { StateStore } from '../../../src/storage/ports.ts'
import { openStateStore } from '../../../src/storage/state/state-store.ts'
import { uncheckedFolder } from '../../../src/storage/leveldb/hard-links.ts'
import { keepUnchecked } from '../../../src/storage/leveldb/unchecked-tables.ts'
import { deferred } from '../../support/deferred.ts'
import {
  bytes,
  temporaryDirectory,
  flipped,
  mustOpenState,
  quietOptions,
} from '../../support/storage/storage.ts'

/** Uses the build, because worker threads cannot load TypeScript. */
const WORKER = new URL('../../../dist/server/audit-worker.js', import.meta.url)

const BLOCKS = ['a heading', '', 'x'.repeat(600_000), 'an ending']

async function* each(blocks: readonly string[]): AsyncGenerator<Uint8Array> {
  yield* blocks.map(bytes)
}

async function* failing(): AsyncGenerator<Uint8Array> {
  yield bytes('of no use')
  throw new Error('given up')
}

async function kept(store: StateStore): Promise<string[]> {
  const blocks: string[] = []
  for await (const block of store.readIndex()) blocks.push(Buffer.from(block).toString())
  return blocks
}

const keyOf = (record: number): Buffer => bytes(`key ${String(record).padStart(3, '0')}`)

async function keysFrom(store: StateStore, start?: Uint8Array): Promise<string[]> {
  const keys: string[] = []
  for await (const batch of store.readAll(start)) {
    for (const { key } of batch) keys.push(Buffer.from(key).toString())
  }
  return keys
}

/** Creates a closed store with three tables of a hundred records, and a saved index. */
async function tables(): Promise<string> {
  const directory = join(await temporaryDirectory(), 'state')
  for (let table = 0; table < 3; table++) {
    const { store } = await mustOpenState(directory)
    for (let i = 0; i < 100; i++) store.put(keyOf(100 * table + i), bytes('value'))
    await store.saveCheckpoint(bytes('checkpoint'))
    if (table === 2) await store.saveIndex(each(BLOCKS))
    await store.close()
  }
  return directory
}

/** Flips a bit in the first table. */
async function damageOldest(directory: string): Promise<void> {
  const [oldest = ''] = (await readdir(directory)).filter((name) => name.endsWith('.ldb')).sort()
  const path = join(directory, oldest)
  await writeFile(path, flipped(await readFile(path), 800))
}

describe('a saved index', () => {
  test('the index is complete after the store is reopened', async () => {
    const directory = await tables()
    const { store } = await mustOpenState(directory)
    expect(await kept(store)).toEqual(BLOCKS)
    await expect(store.saveIndex(failing())).rejects.toThrow('given up')
    expect(await kept(store)).toEqual(BLOCKS)
    await store.saveIndex(each(BLOCKS.slice(1)))
    expect(await kept(store)).toEqual(BLOCKS.slice(1))
    expect((await readdir(directory)).filter((name) => name.startsWith('index'))).toEqual(['index'])
    await store.close()
  })

  test('yields neither a damaged block nor any block after it', async () => {
    const directory = await tables()
    const path = join(directory, 'index')
    const content = await readFile(path)
    for (const bit of [0, 40, 70, 8 * 40, 8 * 10_000, 8 * content.length - 1]) {
      await writeFile(path, flipped(content, bit))
      const { store } = await mustOpenState(directory)
      const found = await kept(store)
      expect(found.length).toBeLessThan(BLOCKS.length)
      expect(found).toEqual(BLOCKS.slice(0, found.length))
      await store.close()
    }
    await writeFile(path, content.subarray(0, -1))
    const { store } = await mustOpenState(directory)
    expect(await kept(store)).toEqual(BLOCKS.slice(0, -1))
    await store.close()
  })

  test('leaves the store intact if it cannot be read', async () => {
    const directory = await tables()
    await rm(join(directory, 'index'))
    await mkdir(join(directory, 'index'))
    const { store } = await mustOpenState(directory)
    await expect(kept(store)).rejects.toThrow('EISDIR')
    expect(await keysFrom(store)).toHaveLength(300)
    await store.close()
  })

  test('the index is removed when another state is installed', async () => {
    const { store } = await mustOpenState(await tables())
    const staged = await store.stage()
    await staged.write([{ key: keyOf(1), value: bytes('other') }])
    await staged.finish(bytes('other checkpoint'))
    await store.install(staged)
    expect(await kept(store)).toEqual([])
    expect(await keysFrom(store)).toEqual(['key 001'])
    await store.close()
  })
})

describe('a store with a saved index', () => {
  test('reads the records from a key on', async () => {
    const { store } = await mustOpenState(await tables())
    const all = Array.from({ length: 300 }, (_, i) => keyOf(i).toString())
    expect(await keysFrom(store, keyOf(250))).toEqual(all.slice(250))
    expect(await keysFrom(store, keyOf(99))).toEqual(all.slice(99))
    expect(await keysFrom(store, bytes('l'))).toEqual([])
    expect(await keysFrom(store)).toEqual(all)
    await store.close()
  })

  test('opens despite a damaged table that it does not need, stops soon after, and does not reopen', async () => {
    const directory = await tables()
    await damageOldest(directory)
    const ended = deferred<Error>()
    const opened = await openStateStore(directory, quietOptions(ended.resolve))
    if (!opened.ok) throw new Error(opened.message)
    expect(await keysFrom(opened.store, keyOf(200))).toHaveLength(100)
    const { message } = await ended.promise
    expect(message).toMatch(/^data in \S+ is corrupt: table \d+\.ldb is damaged: /)
    await opened.store.close()
    const again = await openStateStore(directory, quietOptions())
    expect(again).toMatchObject({ ok: false, error: 'corrupt', message })
  })

  test('does not reopen after LevelDB has compacted a damaged table into valid ones', async () => {
    const directory = await tables()
    await damageOldest(directory)
    const { store } = await mustOpenState(directory)
    store.delete(keyOf(50))
    await store.defragment()
    await store.close()
    expect(await findDamage(directory)).toBeUndefined()
    const again = await openStateStore(directory, quietOptions())
    expect(again).toMatchObject({ ok: false, error: 'corrupt' })
    expect(again).toHaveProperty('message', expect.stringMatching(/: table \d+\.ldb is damaged: /))
  })

  test('frees a replaced table at once if it is sound, and stops if it is damaged', async () => {
    for (const isDamaged of [false, true]) {
      const directory = await tables()
      if (isDamaged) await damageOldest(directory)
      const errors: Error[] = []
      const options = quietOptions((error) => errors.push(error))
      const opened = await openStateStore(directory, options)
      if (!opened.ok) throw new Error(opened.message)
      opened.store.delete(keyOf(99))
      await opened.store.defragment()
      await opened.store.removeOutdatedFiles().catch(() => undefined)
      const links = await readdir(uncheckedFolder(directory))
      const live = await readdir(directory)
      expect([errors.length, links.some((name) => !live.includes(name))]).toEqual([
        Number(isDamaged),
        isDamaged,
      ])
      await opened.store.close()
    }
  })

  test('audits all unread tables in a thread', async () => {
    const directory = await tables()
    const names = (await readdir(directory)).filter((name) => name.endsWith('.ldb'))
    await keepUnchecked(directory)
    expect(await readdir(uncheckedFolder(directory))).toEqual(names)
    await once(new Worker(WORKER, { workerData: directory }), 'exit')
    expect(await readdir(uncheckedFolder(directory))).toEqual([])
  })

  test('yields no record from a full read if one table is damaged', async () => {
    const directory = await tables()
    await damageOldest(directory)
    const errors: Error[] = []
    const opened = await openStateStore(
      directory,
      quietOptions((error) => errors.push(error)),
    )
    if (!opened.ok) throw new Error(opened.message)
    await expect(keysFrom(opened.store)).rejects.toThrow('is damaged')
    expect(errors).toHaveLength(1)
    await opened.store.close()
  })
})
