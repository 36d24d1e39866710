import { describe, expect, it } from 'vitest'

import { keyFromText } from '../../src/base/key.ts'
import { Compaction } from '../../src/mvcc/compaction.ts'
import { encodeKeyValue, encodeTombstone } from '../../src/mvcc/kv.ts'
import { Leftovers } from '../../src/mvcc/leftovers.ts'
import { encodeRevision } from '../../src/mvcc/revision.ts'
import { Store } from '../../src/mvcc/store.ts'
import { TreeIndex } from '../../src/mvcc/tree-index.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'

const KEY = keyFromText('k')

function addPut(backend: MemoryBackend, main: number, createRevision: number): void {
  const version = main - createRevision + 1
  const kv = { key: KEY, createRevision, modRevision: main, version, value: Buffer.from('v') }
  backend.put(encodeRevision({ main, sub: 0 }), encodeKeyValue({ ...kv, lease: 0n }))
}

function addTombstone(backend: MemoryBackend, main: number): void {
  backend.put(encodeRevision({ main, sub: 0 }, true), encodeTombstone(KEY))
}

describe('restore of an index compaction that a crash interrupted', () => {
  it('discards a put before its tombstone', async () => {
    const backend = new MemoryBackend()
    addPut(backend, 2, 2)
    addTombstone(backend, 3)
    const marks = { revision: 4, compactedRevision: 4, finishedCompactRevision: -1 }
    const store = await Store.restore(backend, marks)
    const rest = store.compaction()!
    expect(rest.step(1)).toBe('progress')
    expect(backend.get(encodeRevision({ main: 2, sub: 0 }))).toBeUndefined()
    expect(backend.get(encodeRevision({ main: 3, sub: 0 }, true))).toBeDefined()
    expect(rest.step(1)).toBe('done')
    expect([backend.size, store.finishedCompactRevision]).toEqual([0, 4])
  })

  it('discards the records of the last finished index compaction at once, and leaves the others', async () => {
    const backend = new MemoryBackend()
    addPut(backend, 2, 2)
    addTombstone(backend, 3)
    for (const main of [5, 6]) addPut(backend, main, 5)
    const marks = { revision: 6, compactedRevision: 6, finishedCompactRevision: 4 }
    const store = await Store.restore(backend, marks)
    expect([backend.size, store.finishedCompactRevision]).toEqual([2, 4])
  })

  it('keeps a tombstone at the compacted revision while removing an earlier one', async () => {
    const backend = new MemoryBackend()
    addTombstone(backend, 3)
    // The put between them was already deleted.
    addTombstone(backend, 5)
    const marks = { revision: 5, compactedRevision: 5, finishedCompactRevision: -1 }
    const store = await Store.restore(backend, marks)
    expect(store.index.dump()).toEqual([
      { key: KEY, entries: [{ main: 5, sub: 0, version: 0, created: 0 }] },
    ])
  })

  it('finishes the index compaction of any number of deleted keys', () => {
    const leftovers = new Leftovers()
    for (let sub = 0; sub < 200_000; sub++) leftovers.add(2, sub, true)
    const host = {
      isPinnedBelow: () => false,
      discardListener: () => undefined,
      onBegun: () => undefined,
      onFinished: () => undefined,
    }
    const rest = Compaction.rest(3, leftovers, new TreeIndex(), new MemoryBackend(), host)
    expect([rest.step(200_000), rest.deletedCount]).toEqual(['done', 200_000])
  })

  it('links a put kept at the compacted revision to the versions after it', async () => {
    const backend = new MemoryBackend()
    for (const main of [5, 6, 8, 9, 10]) addPut(backend, main, 4)
    const marks = { revision: 9, compactedRevision: 8, finishedCompactRevision: -1 }
    const store = await Store.restore(backend, marks)
    expect(store.versionAt(KEY, 9)).toMatchObject({ createRevision: 4, version: 6 })
    expect(store.compaction()!.step(9)).toBe('done')
    expect(backend.size).toBe(2)
  })

  it('opens with the right hash before it has deleted any old record', async () => {
    const backend = new MemoryBackend()
    for (const main of [2, 3, 4, 5]) addPut(backend, main, 2)
    const marks = { revision: 5, compactedRevision: 4, finishedCompactRevision: -1 }
    const store = await Store.restore(backend, marks)
    expect([backend.size, store.finishedCompactRevision]).toEqual([4, -1])
    const before = await store.hash(5, async () => undefined)
    expect(store.compaction()!.step(9)).toBe('done')
    expect([backend.size, store.finishedCompactRevision]).toEqual([2, 4])
    const reopened = await Store.restore(backend, marks)
    expect(await reopened.hash(5, async () => undefined)).toEqual(before)
  })
})

describe.each([
  ['an index compaction', -1],
  ['a resumed index compaction', 6],
])('%s', (_, compactedRevision) => {
  it("deletes a key's oldest versions first, so that a snapshot never has a gap", async () => {
    const backend = new MemoryBackend()
    const mains = [2, 3, 4, 5, 6]
    for (const main of mains) addPut(backend, main, 2)
    const marks = { revision: 6, compactedRevision, finishedCompactRevision: -1 }
    const store = await Store.restore(backend, marks)
    if (compactedRevision < 0) store.markCompacted(6)
    const compaction = store.compaction()!
    while (compaction.deletedCount === 0) compaction.step(2)
    const left = mains.filter((main) => backend.get(encodeRevision({ main, sub: 0 })))
    expect(left).toEqual([4, 5, 6])
  })
})

it('a restore holds no compacted key in memory after it has read its tombstone', async () => {
  const backend = new MemoryBackend()
  addPut(backend, 2, 2)
  addTombstone(backend, 3)
  const marks = { revision: 4, compactedRevision: 4, finishedCompactRevision: 4 }
  const sizes: number[] = []
  await Store.restore(backend, marks, async (index) => void sizes.push(index.size))
  expect(sizes.at(-1)).toBe(0)
})

it('a restore shares a long key with the index that it replaces, and counts it once', async () => {
  const backend = new MemoryBackend()
  const key = keyFromText('k'.repeat(100))
  for (const version of [1, 2]) {
    const kv = { key, createRevision: 1, modRevision: version, version, value: Buffer.from('v') }
    backend.put(encodeRevision({ main: version, sub: 0 }), encodeKeyValue({ ...kv, lease: 0n }))
  }
  const marks = { revision: 2, compactedRevision: -1, finishedCompactRevision: -1 }
  const { index } = await Store.restore(backend, marks)
  let shared = 0
  await Store.restore(
    backend,
    marks,
    async (_, bytes) => void (shared = bytes),
    undefined,
    undefined,
    index,
  )
  expect(shared).toBe(100)
})
