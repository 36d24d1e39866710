import fc from 'fast-check'
import { expect, test } from 'vitest'
import { keyFromText } from '../../src/base/key.ts'
import { measureLive } from '../../src/mvcc/live-size.ts'
import { Store } from '../../src/mvcc/store.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'

/** A put of that many bytes, or a deletion. */
type Write = readonly [key: number, bytes: number | null]

/** Returns the measured size, and the real one after a compaction. */
async function sizesAfter(transactions: readonly (readonly Write[])[]) {
  const backend = new MemoryBackend()
  const store = new Store(backend)
  // A compaction keeps the deletions of its own revision, so a put comes last.
  for (const writes of [...transactions, [[0, 1] as const]]) {
    const transaction = store.beginWrite()
    for (const [number, bytes] of new Map(writes)) {
      const key = keyFromText(`key/${String(number).padStart(6, '0')}`)
      if (bytes === null) transaction.deleteRange({ type: 'point', key })
      else transaction.put(key, new Uint8Array(bytes), 0n)
    }
    transaction.end()
  }
  const measured = await measureLive(store, { type: 'all' }, async () => undefined)
  store.markCompacted(store.currentRevision)
  while (store.compaction()?.advance(Infinity, () => false) !== 'done');
  const sizes = backend.records().map(({ key, value }) => key.length + value.length)
  const real = { recordBytes: sizes.reduce((a, b) => a + b), heapBytes: store.index.heapBytes }
  return { measured, real }
}

test('the live size is what a compaction of all history leaves', async () => {
  const write = fc.tuple(fc.nat(20), fc.option(fc.nat(400_000), { freq: 3 }))
  const history = fc.array(fc.array(write, { maxLength: 4 }), { maxLength: 30, size: 'max' })
  await fc.assert(
    fc.asyncProperty(history, async (transactions) => {
      const { measured, real } = await sizesAfter(transactions)
      expect(measured.recordBytes).toBeCloseTo(real.recordBytes)
      expect(measured.heapBytes).toBeCloseTo(real.heapBytes)
    }),
    { numRuns: 40 },
  )
})

test('a sample of many keys is not misled by sizes that repeat in each folder', async () => {
  const writes = Array.from({ length: 60_000 }, (_, i): Write => [i, i % 3 === 1 ? 300 : 0])
  const { measured, real } = await sizesAfter([writes])
  expect(measured.recordBytes / real.recordBytes).toBeCloseTo(1, 1)
})
