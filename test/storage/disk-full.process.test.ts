/** A full disk stops a store at its first failed write. Once space is freed, nothing is missing. */

import { readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { expect, test } from 'vitest'

import { openRaftLogStore } from '../../src/storage/log/raft-log-store.ts'
import { openStateStore } from '../../src/storage/state/state-store.ts'
import {
  bytes,
  entriesFrom,
  fatalTrap,
  imageOf,
  mustOpenLog,
  mustOpenState,
  plain,
  quietOptions,
} from '../support/storage/storage.ts'
import { mountTmpfs } from '../support/storage/tmpfs.ts'

test('a raft log on a full disk fails once, stops, and has every acknowledged entry', async ({
  skip,
}) => {
  const mount = await mountTmpfs('3m')
  if (typeof mount === 'string') return skip(mount)
  const ballast = join(mount.path, 'ballast')
  await writeFile(ballast, Buffer.alloc(2 * 1024 * 1024))
  const directory = join(mount.path, 'log')
  // Closing writes the durable mark. Its first write needs a page, and could be the one that fails.
  await (await mustOpenLog(directory)).store.close()
  const { onFatal, fatal, calls } = fatalTrap()
  const opened = await openRaftLogStore(directory, quietOptions(onFatal))
  if (!opened.ok) throw new Error(opened.message)
  let acknowledged = 0
  let error: Error | undefined
  while (error === undefined) {
    const entries = entriesFrom(acknowledged + 1, 3, 1, 5000)
    const done = await Promise.race([opened.store.append({ entries }).then(() => 'ok'), fatal])
    if (done === 'ok') acknowledged += 3
    else error = await fatal
  }
  expect(acknowledged).toBeGreaterThan(30)
  expect(error.message).toMatch(/^writing to the raft log in \S+ failed: .*no space left on device/)
  await rm(ballast)
  const written = await recordsIn(directory)
  const later = opened.store.append({ entries: entriesFrom(acknowledged + 1, 1) })
  expect(await Promise.race([later.then(() => 'written'), settled()])).toBe('nothing')
  await opened.store.close()
  expect(written.equals(await recordsIn(directory))).toBe(true)
  expect(calls).toHaveLength(1)
  const again = await mustOpenLog(directory)
  const { entries } = again.recovered
  expect(plain(entries.slice(0, acknowledged))).toEqual(
    plain(entriesFrom(1, acknowledged, 1, 5000)),
  )
  await again.store.append({ entries: entriesFrom(entries.length + 1, 1) })
  await again.store.close()
})

test('a state store on a full disk fails once and keeps its last checkpoint', async ({ skip }) => {
  const mount = await mountTmpfs('3m')
  if (typeof mount === 'string') return skip(mount)
  const ballast = join(mount.path, 'ballast')
  await writeFile(ballast, Buffer.alloc(2 * 1024 * 1024))
  const directory = join(mount.path, 'state')
  const { onFatal, fatal, calls } = fatalTrap()
  const opened = await openStateStore(directory, quietOptions(onFatal))
  if (!opened.ok) throw new Error(opened.message)
  const { store } = opened
  store.put(bytes('kept'), bytes('value'))
  await store.saveCheckpoint(bytes('first'))
  for (let i = 0; i < 2000; i++) store.put(bytes(`key ${i}`), Buffer.alloc(1000, i))
  const saved = store.saveCheckpoint(bytes('second')).then(() => 'saved')
  const outcome = await Promise.race([saved, fatal])
  expect(outcome).toBeInstanceOf(Error)
  expect(String(outcome)).toMatch(/the state store in \S+ failed: .*No space left on device/)
  await store.close()
  expect(calls).toHaveLength(1)
  await rm(ballast)
  const again = await mustOpenState(directory)
  expect(again.checkpoint?.toString()).toBe('first')
  expect(again.store.get(bytes('kept'))?.toString()).toBe('value')
  await again.store.close()
})

test('an export and a scan succeed on a disk without room for a table', async ({ skip }) => {
  const mount = await mountTmpfs('4m')
  if (typeof mount === 'string') return skip(mount)
  const { onFatal, fatal } = fatalTrap()
  const opened = await openStateStore(join(mount.path, 'state'), quietOptions(onFatal))
  if (!opened.ok) throw new Error(opened.message)
  const { store } = opened
  for (let i = 0; i < 3000; i++) store.put(bytes(`key ${i}`), Buffer.alloc(1000, i))
  const read = async (): Promise<number> => {
    const { records } = await store.exportRecords(() => undefined)
    let count = 0
    for await (const batch of records) count += batch.length
    for await (const batch of store.scan(bytes('k'), bytes('l'))) count += batch.length
    return count
  }
  expect(await Promise.race([read(), fatal])).toBe(2 * 3000)
  await store.close()
})

test('staging fails on a full disk, and the live store continues', async ({ skip }) => {
  const mount = await mountTmpfs('6m')
  if (typeof mount === 'string') return skip(mount)
  const directory = join(mount.path, 'state')
  const { onFatal, calls } = fatalTrap()
  const opened = await openStateStore(directory, quietOptions(onFatal))
  if (!opened.ok) throw new Error(opened.message)
  const { store } = opened
  store.put(bytes('kept'), bytes('value'))
  await store.saveCheckpoint(bytes('first'))
  const staged = await store.stage()
  const gathered = (async () => {
    for (let i = 0; i < 2000; i++) {
      await staged.write([{ key: bytes(`key ${i}`), value: Buffer.alloc(10_000, i) }])
    }
    await staged.finish(bytes('other'))
  })()
  await expect(gathered).rejects.toThrow(/^staging a snapshot in \S+ failed: .*No space left/)
  await staged.abort()
  expect(await readdir(mount.path)).toEqual(['state'])
  store.put(bytes('later'), Buffer.alloc(1024 * 1024))
  await store.saveCheckpoint(bytes('second'))
  expect(calls).toEqual([])
  await store.close()
  const again = await mustOpenState(directory)
  expect(again.checkpoint?.toString()).toBe('second')
  expect(again.store.get(bytes('kept'))?.toString()).toBe('value')
  await again.store.close()
})

test('a saved index leaves a reserve on the disk, and is removed if it is incomplete', async ({
  skip,
}) => {
  const mount = await mountTmpfs('6m')
  if (typeof mount === 'string') return skip(mount)
  const directory = join(mount.path, 'state')
  const { store } = await mustOpenState(directory)
  store.put(bytes('kept'), bytes('value'))
  await store.saveCheckpoint(bytes('first'))
  await writeFile(join(mount.path, 'ballast'), Buffer.alloc(5 * 1024 * 1024))
  const index = (async function* () {
    yield Buffer.alloc(600 * 1024)
  })()
  await expect(store.saveIndex(index)).rejects.toThrow(/^the disk is too full: /)
  await store.close()
  const unfinished = join(directory, 'index.tmp')
  await expect(writeFile(unfinished, Buffer.alloc(5 * 1024 * 1024))).rejects.toThrow('no space')
  const again = await mustOpenState(directory)
  expect(again.store.get(bytes('kept'))?.toString()).toBe('value')
  expect(await readdir(directory)).not.toContain('index.tmp')
  await again.store.close()
})

/** The contents of LevelDB's log files. The marker is left out, because it is written later. */
async function recordsIn(directory: string): Promise<Buffer> {
  const files = [...(await imageOf(directory))].filter(([name]) => name.endsWith('.log'))
  return Buffer.concat(files.map(([, records]) => records))
}

/** Waits for I/O on another file, which is long enough for any pending write to happen. */
async function settled(): Promise<'nothing'> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve))
  return 'nothing'
}
