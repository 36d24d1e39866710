/** Reads all records of a newly opened store directly from its tables, while LevelDB uses them. */

import { once } from 'node:events'
import { readdir } from 'node:fs/promises'

import { Worker } from 'node:worker_threads'

import { ClassicLevel } from 'classic-level'
import { describe, expect, test } from 'vitest'

import type { BackendRecord } from '../../../src/base/ports.ts'
import { REAL_FILES, type Files } from '../../../src/storage/files.ts'
import { readVersion } from '../../../src/storage/leveldb/level-manifest.ts'
import type { StateStore } from '../../../src/storage/ports.ts'
import { openStateStore } from '../../../src/storage/state/state-store.ts'
import type {
  TableRequest,
  TableResponse,
  TableThread,
  TableThreads,
} from '../../../src/storage/leveldb/table-reader.ts'
import { TableScan } from '../../../src/storage/leveldb/table-scan.ts'
import { corrupt } from '../../../src/storage/failure.ts'
import {
  bytes,
  temporaryDirectory,
  mustOpenState,
  quietOptions,
} from '../../support/storage/storage.ts'

const RECORDS = 10_000
const VALUE_BYTES = 500
/** LevelDB closes a table at this size. */
const TABLE_BYTES = 8 * 1024 * 1024

function keyOf(record: number): Buffer {
  return bytes(`key ${String(record).padStart(7, '0')}`)
}

/** A value that is unique to the record and to `round`. */
function valueOf(record: number, round = 0): Buffer {
  const value = Buffer.alloc(VALUE_BYTES, record)
  value.writeUInt32LE(round)
  return value
}

async function put(store: StateStore, from: number, to: number, round = 0): Promise<void> {
  for (let record = from; record < to; record++) {
    store.put(keyOf(record), valueOf(record, round))
    if (record % 1000 === 0) await store.flush()
  }
  await store.flush()
}

function filesWith(threads: TableThreads): Files {
  return {
    ...REAL_FILES,
    scanTables: (path, host, start) => new TableScan(path, host, start, threads),
  }
}

const NO_THREAD: Files = filesWith({
  fromBytes: Infinity,
  start: () => {
    throw new Error('not asked for')
  },
})

const WORKER = new URL('../../../dist/server/table-worker.js', import.meta.url)

/** Each open turns the previous session's writes into a table. */
async function reopened(
  store: StateStore,
  directory: string,
  files = NO_THREAD,
): Promise<StateStore> {
  await store.close()
  return (await mustOpenState(directory, files)).store
}

async function filled(
  files = NO_THREAD,
): Promise<{ readonly directory: string; readonly store: StateStore }> {
  const directory = await temporaryDirectory()
  const { store } = await mustOpenState(directory)
  await put(store, 0, RECORDS)
  return { directory, store: await reopened(store, directory, files) }
}

async function tablesIn(directory: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter((name) => name.endsWith('.ldb'))
}

/** The first and the last key of each table, in order. */
async function boundsIn(directory: string): Promise<readonly (readonly string[])[]> {
  const version = await readVersion(directory)
  if (typeof version !== 'object') throw new Error('the manifest cannot be read')
  return [...version.tables.values()]
    .sort((a, b) => a.smallest.compare(b.smallest))
    .map(({ smallest, largest }) => [smallest, largest].map((key) => key.toString('latin1', 1)))
}

/**
 * Expects every record with the round from `roundOf`, which returns undefined for a deleted one.
 */
async function expectRecords(
  batches: AsyncIterable<readonly BackendRecord[]>,
  roundOf: (record: number) => number | undefined,
  betweenBatches?: () => Promise<void>,
): Promise<void> {
  let next = 0
  const skipDeleted = (): void => {
    while (next < RECORDS && roundOf(next) === undefined) next++
  }
  for await (const batch of batches) {
    for (const { key, value } of batch) {
      skipDeleted()
      if (!keyOf(next).equals(key)) throw new Error(`record ${next} is not the next`)
      if (!valueOf(next, roundOf(next)).equals(value)) throw new Error(`${next} has another value`)
      next++
    }
    await betweenBatches?.()
  }
  skipDeleted()
  expect(next).toBe(RECORDS)
}

describe.each([
  ['by the scan itself', NO_THREAD],
  ['by a thread', filesWith({ fromBytes: 0, start: () => new Worker(WORKER) })],
])('tables that are checked %s', (_, files) => {
  test('the newest entry wins if a key is in several tables, and a deletion hides the key', async () => {
    const { directory, store } = await filled(files)
    await put(store, 3000, 6000, 1)
    const second = await reopened(store, directory, files)
    for (let record = 5000; record < 5500; record++) second.delete(keyOf(record))
    await put(second, 5200, 5201, 2)
    const third = await reopened(second, directory, files)
    expect((await tablesIn(directory)).length).toBeGreaterThan(2)
    await expectRecords(third.readAll(), (record) => {
      if (record === 5200) return 2
      if (record >= 5000 && record < 5500) return undefined
      return record >= 3000 && record < 6000 ? 1 : 0
    })
    await third.close()
  })

  test('holds a few megabytes, however large the tables are', async () => {
    const { store } = await filled(files)
    const buffers = new Set<ArrayBufferLike>()
    for await (const batch of store.readAll())
      for (const { value } of batch) buffers.add(value.buffer)
    const heldBytes = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)
    expect(heldBytes).toBeLessThanOrEqual(3 * 1024 * 1024)
    await store.close()
  })

  test('the newest entry wins if the entries of a key span several parts of a table', async () => {
    const directory = await temporaryDirectory()
    const first = (await mustOpenState(directory)).store
    for (const round of [1, 2, 3]) {
      for (const key of ['a', 'b']) first.put(bytes(key), Buffer.alloc(700_000, round))
      await first.flush()
    }
    const second = await reopened(first, directory, files)
    expect(await boundsIn(directory)).toEqual([['a', 'b']])
    const found: unknown[] = []
    for await (const batch of second.readAll()) {
      for (const { key, value } of batch) found.push([Buffer.from(key).toString(), value.at(-1)])
    }
    expect(found).toEqual([
      ['a', 3],
      ['b', 3],
    ])
    await second.close()
  })

  test('the tables keep no trace of deleted records after a defragment from that key on', async () => {
    const directory = await temporaryDirectory()
    const first = (await mustOpenState(directory)).store
    for (const key of ['a', 'b', 'c', 'd']) first.put(bytes(key), bytes('old'))
    const second = await reopened(first, directory)
    for (const key of ['c', 'd']) second.delete(bytes(key))
    await second.defragment(bytes('c'))
    expect((await boundsIn(directory)).map(([, largest]) => largest)).toEqual(['b'])
    await second.close()
  })

  test('the newest entry wins if the entries of a key span two adjacent tables', async () => {
    const directory = await temporaryDirectory()
    const first = (await mustOpenState(directory)).store
    for (const key of ['a', 'b', 'c', 'd']) first.put(bytes(key), bytes('old'))
    const second = await reopened(first, directory)
    // The scan's snapshot makes LevelDB keep the older entries.
    await second.scan(bytes('a'), bytes('e'))[Symbol.asyncIterator]().next()
    const value = Buffer.alloc(TABLE_BYTES, 'new')
    second.put(bytes('b'), value)
    second.delete(bytes('c'))
    await second.defragment()
    const third = await reopened(second, directory, files)
    expect(await boundsIn(directory)).toEqual([
      ['a', 'b'],
      ['b', 'd'],
    ])
    const found: [string, boolean][] = []
    for await (const batch of third.readAll()) {
      for (const record of batch) {
        const expected = found.length === 1 ? value : bytes('old')
        found.push([Buffer.from(record.key).toString(), expected.equals(record.value)])
      }
    }
    expect(found).toEqual([
      ['a', true],
      ['b', true],
      ['d', true],
    ])
    await third.close()
  })

  test('misses no record if LevelDB replaces tables during the scan', async () => {
    const { directory, store } = await filled(files)
    await put(store, 2000, 9000, 1)
    const again = await reopened(store, directory, files)
    const before = await tablesIn(directory)
    let batches = 0
    const replace = async (): Promise<void> => {
      if (++batches === 2) await again.defragment()
    }
    const roundOf = (record: number): number => (record >= 2000 && record < 9000 ? 1 : 0)
    await expectRecords(again.readAll(), roundOf, replace)
    expect(batches).toBeGreaterThan(10)
    const after = await tablesIn(directory)
    expect(before.filter((name) => after.includes(name))).toEqual([])
    await again.close()
  })

  test('reports a damaged record in the same way as a scan', async () => {
    const { directory, store } = await filled(files)
    await store.close()
    const storedKey = Buffer.concat([Buffer.of(2), keyOf(RECORDS - 5)])
    const raw = new ClassicLevel<Buffer, Buffer>(directory, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
    })
    const value = await raw.get(storedKey)
    if (value === undefined) throw new Error('the record is there')
    value[300] = (value[300] ?? 0) ^ 1
    await raw.put(storedKey, value)
    await raw.close()
    const fatal: string[] = []
    const options = { ...quietOptions((error) => void fatal.push(error.message)), files }
    const opened = await openStateStore(directory, options)
    if (!opened.ok) throw new Error(opened.message)
    const key = keyOf(RECORDS - 5).toString('hex')
    const sentence = corrupt(directory, `the checksum of record ${key} does not match`).message
    await expect(expectRecords(opened.store.readAll(), () => 0)).rejects.toThrow(sentence)
    expect(fatal).toEqual([sentence])
    await opened.store.close()
  })

  test('does not mistake compressed tables for empty ones', async () => {
    const directory = await temporaryDirectory()
    const { store } = await mustOpenState(directory)
    await put(store, 0, RECORDS)
    await store.close()
    const other = new ClassicLevel(directory)
    await other.open()
    await other.close()
    const fatal: string[] = []
    const options = { ...quietOptions((error) => void fatal.push(error.message)), files }
    const opened = await openStateStore(directory, options)
    if (!opened.ok) throw new Error(opened.message)
    await expect(expectRecords(opened.store.readAll(), () => 0)).rejects.toThrow('is compressed')
    expect(fatal).toHaveLength(1)
    await opened.store.close()
  })

  test('throws if the store is closed midway, instead of ending early', async () => {
    for (const batches of [0, 1, 7]) {
      const { store } = await filled(files)
      const reading = store.readAll()[Symbol.asyncIterator]()
      for (let i = 0; i < batches; i++) await reading.next()
      const next = batches === 0 ? reading.next() : undefined
      const refused = next === undefined ? undefined : expect(next).rejects.toThrow('was closed')
      await store.close()
      await (refused ?? expect(reading.next()).rejects.toThrow('was closed'))
    }
  })
})

/** A thread that exits after checking the given number of tables. */
class FailingThread implements TableThread {
  readonly #worker = new Worker(WORKER)
  #left: number

  constructor(tables: number) {
    this.#left = tables
  }

  postMessage(request: TableRequest): void {
    if (this.#left-- > 0) this.#worker.postMessage(request)
    else void this.#worker.terminate()
  }

  on(event: 'message' | 'error' | 'exit', listener: (response: TableResponse) => void): void {
    this.#worker.on(event, listener)
  }

  terminate(): void {
    void this.#worker.terminate()
  }
}

test('continues without a thread that exits or cannot start', async () => {
  for (const tables of [0, 1, 'none'] as const) {
    let started = 0
    const start = (): TableThread => {
      started++
      if (tables === 'none') throw new Error('no thread left')
      return new FailingThread(tables)
    }
    const { directory, store } = await filled()
    await put(store, 2000, 9000, 1)
    const again = await reopened(store, directory, filesWith({ fromBytes: 1_000_000, start }))
    expect((await tablesIn(directory)).length).toBeGreaterThan(1)
    await expectRecords(again.readAll(), (record) => (record >= 2000 && record < 9000 ? 1 : 0))
    expect(started).toBe(1)
    await again.close()
  }
})

test('stops the thread when the scan ends', async () => {
  const { store, directory } = await filled()
  const workers: Worker[] = []
  const start = (): TableThread => {
    const worker = new Worker(WORKER)
    workers.push(worker)
    return worker
  }
  const files = filesWith({ fromBytes: 0, start })
  const whole = await reopened(store, directory, files)
  await expectRecords(whole.readAll(), () => 0)
  const broken = await reopened(whole, directory, files)
  await broken.readAll()[Symbol.asyncIterator]().next()
  await broken.close()
  expect(workers).toHaveLength(2)
  for (const worker of workers) if (worker.threadId >= 0) await once(worker, 'exit')
})
