/** Tests reading old entries from real files, while the log goes on. */

import assert from 'node:assert/strict'
import { mkdtemp, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { expect, onTestFinished, test } from 'vitest'

import type { Entry } from '../../../src/raft/types.ts'
import { REAL_FILES } from '../../../src/storage/files.ts'
import type { RaftLogStore } from '../../../src/storage/ports.ts'
import { deferred } from '../../support/deferred.ts'
import {
  entriesFrom,
  mustOpenLog,
  plain,
  temporaryDirectory,
} from '../../support/storage/storage.ts'
import { WatchedFiles } from '../../support/storage/watched-files.ts'

async function readAll(store: RaftLogStore, last: number): Promise<Entry[][]> {
  const reads: Entry[][] = []
  for (let next = 1; next <= last; next += reads.at(-1)!.length)
    reads.push(await store.read(next, last))
  return reads
}

test('reads return each entry of a log that is being written, before and after restarts', async () => {
  // The usual temporary folder is in memory, where no write is direct.
  const directory = await mkdtemp(join(import.meta.dirname, '../../../node_modules/.direct-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  const written: Entry[] = []
  // From the fifth start on, LevelDB merges the tables.
  for (let start = 0; start < 7; start++) {
    const { store } = await mustOpenLog(directory)
    for (const bytes of [0, 3000, 40_000, 150_000, 10]) {
      const entries = entriesFrom(written.length + 1, 2, 1, bytes)
      const [, reads] = await Promise.all([
        store.append({ entries }),
        readAll(store, written.length),
      ])
      assert.deepEqual(reads.flat(), written)
      written.push(...entries)
    }
    await store.close()
  }
})

test.each([
  { count: 600, bytes: 0, lengths: [256, 256, 88] },
  { count: 5, bytes: 600_000, lengths: [2, 2, 1] },
])('a read is bounded, with $count blocks of $bytes bytes', async ({ count, bytes, lengths }) => {
  const directory = await temporaryDirectory()
  for (const form of ['appended', 'recovered']) {
    const { store } = await mustOpenLog(directory)
    for (let index = 1; index <= count && form === 'appended'; index++) {
      await store.append({ entries: entriesFrom(index, 1, 1, bytes) })
    }
    const reads = await readAll(store, count)
    expect(reads.map(({ length }) => length)).toEqual(lengths)
    assert.deepEqual(reads.flat(), entriesFrom(1, count, 1, bytes))
    await store.close()
  }
})

test.each(['.log', '.ldb'])(
  'damage to a %s file fails the read, and the log goes on',
  async (ending) => {
    const directory = await temporaryDirectory()
    let { store } = await mustOpenLog(directory)
    await store.append({ entries: entriesFrom(1, 3, 1, 1000) })
    if (ending === '.ldb') {
      await store.close()
      store = (await mustOpenLog(directory)).store
    }
    const segment = join(directory, 'segment-000001')
    const name = (await readdir(segment)).find((one) => one.endsWith(ending))!
    const file = await open(join(segment, name), 'r+')
    await file.write('x', 500)
    await file.close()
    await expect(store.read(1, 3)).rejects.toThrow('is damaged')
    await store.append({ entries: entriesFrom(4, 1) })
    await store.close()
  },
)

test('a segment stays in place until a read of it has ended', async () => {
  const gate = deferred()
  const watched = new WatchedFiles({ logSegmentBytes: 300 })
  const directory = await temporaryDirectory()
  const { store } = await mustOpenLog(directory, {
    ...watched.files,
    readValues: (...given) => gate.promise.then(() => REAL_FILES.readValues(...given)),
  })
  const append = async (from: number): Promise<void> => {
    for (let index = from; index < from + 3; index++) {
      await store.append({ entries: entriesFrom(index, 1, 1, 300) })
      await watched.idle()
    }
  }
  await append(1)
  const read = store.read(1, 1)
  const dropped = store.compact(3).then(() => store.dropTail(3))
  await append(4)
  gate.resolve()
  expect(plain(await read)).toEqual(plain(entriesFrom(1, 1, 1, 300)))
  await dropped
  await expect(store.read(1, 1)).rejects.toThrow('entry 1 is not in the log')
  await store.close()
})
