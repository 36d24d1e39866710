/** Tests write amplification and failed barriers on a real disk. */

import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { describe, expect, test } from 'vitest'

import { REAL_FILES } from '../../../src/storage/files.ts'
import type { LevelDatabase } from '../../../src/storage/leveldb/level.ts'
import type { StateStore } from '../../../src/storage/ports.ts'
import { openStateStore } from '../../../src/storage/state/state-store.ts'
import {
  bytes,
  temporaryDirectory,
  mustOpenState,
  quietOptions,
} from '../../support/storage/storage.ts'

const ROUNDS = 20

function putRound(store: StateStore, round: number): void {
  for (let i = 0; i < 100; i++) {
    const key = `key ${String(round).padStart(3, '0')} ${String(i).padStart(3, '0')}`
    store.put(bytes(key), Buffer.alloc(500, i))
  }
}

describe('the databases of a state', () => {
  test('record tables are never merged, however many checkpoints are saved', async () => {
    const directory = join(await temporaryDirectory(), 'state')
    const { store } = await mustOpenState(directory)
    for (let round = 0; round < ROUNDS; round++) {
      putRound(store, round)
      await store.saveCheckpoint(bytes(`checkpoint ${round}`))
    }
    const tables = (await readdir(directory)).filter((name) => name.endsWith('.ldb'))
    expect(tables).toHaveLength(ROUNDS)
    await store.close()
    const again = await mustOpenState(directory)
    expect(Buffer.from(again.checkpoint ?? []).toString()).toBe(`checkpoint ${ROUNDS - 1}`)
    await again.store.close()
  })

  test.each([
    ['records, which the next write reports', '', failAtBarriers, 'Input/output error', 'one'],
    ['records, which reports no error', '', skipBarriers, 'created no new log file', 'one'],
    ['copies, which the next write reports', 'checkpoint', failAtBarriers, 'Input/output', 'two'],
    ['copies, which reports no error', 'checkpoint', skipBarriers, 'no new log file', 'two'],
  ])('a checkpoint stops at a failed flush of its %s', async (_how, inner, spoil, reason, kept) => {
    const directory = join(await temporaryDirectory(), 'state')
    let isFailing = false
    const files = {
      ...REAL_FILES,
      openLevel: async (path: string, options: Parameters<typeof REAL_FILES.openLevel>[1]) => {
        const opened = await REAL_FILES.openLevel(path, options)
        if (opened.ok && path === join(directory, inner)) spoil(opened.db, () => isFailing)
        return opened
      },
    }
    const fatal: string[] = []
    const options = quietOptions((error) => void fatal.push(error.message))
    const opened = await openStateStore(directory, { ...options, files })
    if (!opened.ok) throw new Error(opened.message)
    const { store } = opened
    putRound(store, 1)
    await store.saveCheckpoint(bytes('one'))
    putRound(store, 2)
    isFailing = true
    void store.saveCheckpoint(bytes('two'))
    await expect.poll(() => fatal).toHaveLength(1)
    expect(fatal[0]).toContain(reason)
    await store.close()
    const again = await mustOpenState(directory)
    expect(Buffer.from(again.checkpoint ?? []).toString()).toBe(kept)
    await again.store.close()
  })

  test('a growing scan starts with a usual batch, and doubles it up to its limit', async () => {
    const { store } = await mustOpenState(join(await temporaryDirectory(), 'state'))
    for (let i = 1000; i < 1400; i++) store.put(bytes(`${i}`), Buffer.alloc(10_000))
    const counts: number[] = []
    for await (const batch of store.scan(bytes('1'), bytes('2'), 1e6)) counts.push(batch.length)
    await store.close()
    expect(counts).toEqual([31, 62, 100, 100, 100, 7])
  })

  test('a missing or empty checkpoint database is refused', async () => {
    const directory = join(await temporaryDirectory(), 'state')
    const { store } = await mustOpenState(directory)
    putRound(store, 1)
    await store.saveCheckpoint(bytes('one'))
    await store.close()
    for (const lose of [
      () => rm(join(directory, 'checkpoint'), { recursive: true }),
      () => mkdir(join(directory, 'checkpoint')),
    ]) {
      await lose()
      const opened = await openStateStore(directory, quietOptions())
      const message = expect.stringContaining(`${directory} is corrupt: its checkpoint is missing;`)
      expect(opened).toEqual({ ok: false, error: 'corrupt', message })
    }
  })

  test('probing for a failed barrier deletes no record', async () => {
    const directory = join(await temporaryDirectory(), 'state')
    const { store } = await mustOpenState(directory)
    const keys = ['a\0\0', 'a\0', 'a']
    for (const key of keys) {
      store.put(bytes(key), bytes(key))
      await store.saveCheckpoint(bytes(key))
    }
    for (const key of keys) expect(store.get(bytes(key))).toEqual(bytes(key))
    await store.close()
  })
})

/** Like LevelDB when it cannot create a log file: nothing happens, and no error is reported. */
function skipBarriers(db: LevelDatabase, isFailing: () => boolean): void {
  const compactRange = db.compactRange.bind(db)
  db.compactRange = async (start: Uint8Array, end: Uint8Array) => {
    if (!isFailing()) await compactRange(start, end)
  }
}

/** Like LevelDB when it cannot write a table: the barrier succeeds, and the next write fails. */
function failAtBarriers(db: LevelDatabase, isFailing: () => boolean): void {
  let hasFailed = false
  const compactRange = db.compactRange.bind(db)
  const del = db.del.bind(db)
  db.compactRange = async (start: Uint8Array, end: Uint8Array) => {
    await compactRange(start, end)
    hasFailed = isFailing()
  }
  db.del = async (key: Uint8Array) => {
    if (hasFailed) throw new Error('IO error: Input/output error')
    await del(key)
  }
}
