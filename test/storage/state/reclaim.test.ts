/** Dead records are kept until a rewrite pays, and never come back. */

import fc from 'fast-check'
import { expect, test } from 'vitest'

import { MemoryFiles } from '../../../src/storage/memory/memory-files.ts'
import { ViewEndedError } from '../../../src/storage/transfer-errors.ts'
import { isSettled, turns } from '../../server/support/doubles.ts'
import { deferred } from '../../support/deferred.ts'
import { ColdDisk } from '../../support/storage/cold-disk.ts'
import { CompactedStore, keysOf } from './compacted-store.ts'

function inMemory(revisionRangeBytes = 4096): Promise<CompactedStore> {
  return CompactedStore.open('/member/state', { ...new MemoryFiles().open(), revisionRangeBytes })
}

/** Returns a store of 400 keys, of which `isReplaced` picks those with a dead first version. */
async function withDead(isReplaced: (key: number) => boolean): Promise<CompactedStore> {
  const subject = await inMemory()
  for (let i = 0; i < 400; i++) subject.put(`k${i}`)
  for (let i = 0; i < 400; i++) if (isReplaced(i)) subject.put(`k${i}`)
  await subject.compact()
  return subject
}

test('scattered dead records are kept, but are neither read nor counted as in use', async () => {
  const subject = await withDead((i) => i % 10 === 0)
  const { bytesInUse, deadBytes } = subject.state
  expect(deadBytes).toBeGreaterThan(20_000)
  expect(subject.state.canReclaim('due')).toBe(false)
  expect(await subject.exported()).toHaveLength(400)
  await subject.restart()
  expect(subject.state).toMatchObject({ recordsInUse: 400, bytesInUse, deadBytes })
  await subject.reclaim('all')
  await subject.restart()
  expect(subject.state).toMatchObject({ recordsInUse: 400, bytesInUse, deadBytes: 0 })
})

test('a store that needs space reclaims the densest dead records first, and all in the end', async () => {
  const subject = await withDead((i) => i === 5 || (i > 300 && i < 340 && i % 3 === 0))
  for (const key of ['k6', 'k399']) subject.delete(key)
  await subject.compact()
  expect([subject.deadRecords, subject.state.canReclaim('due')]).toEqual([17, false])
  await subject.state.reclaim('best', () => false)
  expect(subject.deadRecords).toBeLessThan(10)
  await subject.reclaim('best')
  expect(subject.state.deadBytes).toBe(0)
})

test('as many dead records side by side are reclaimed', async () => {
  const subject = await withDead((i) => i < 40)
  await subject.reclaim('due')
  expect(subject.state.deadBytes).toBe(0)
})

test('dead bytes stay within half of the live bytes, even where no run pays', async () => {
  const subject = await inMemory()
  for (let i = 0; i < 1000; i++) subject.put(i % 5 < 2 ? 'hot' : `k${i}`)
  await subject.compact()
  await subject.reclaim('due')
  const share = subject.state.deadBytes / subject.state.bytesInUse
  expect(share).toBeLessThanOrEqual(0.5)
  expect(share).toBeGreaterThan(0.35)
})

test('the number of dead records is bounded, however small they are', async () => {
  const subject = await inMemory()
  for (let i = 0; i < 3000; i++) {
    if (i % 10 === 0) subject.put(`k${i}`, 4000)
    else subject.put('hot', 0)
  }
  await subject.compact()
  await subject.reclaim('due')
  expect(subject.deadRecords).toBeLessThanOrEqual(128 * 8)
})

test('a tombstone stays while an older put of its key does, and no other one stays', async () => {
  const subject = await withDead(() => false)
  for (let i = 0; i < 100; i++) {
    subject.put(`brief${i}`)
    if (i === 50) subject.delete('k7')
    subject.delete(`brief${i}`)
  }
  subject.put('last')
  await subject.compact()
  await subject.reclaim('due')
  await subject.restart()
  expect(subject.store.keyCount).toBe(400)
  expect(subject.deadRecords).toBeLessThan(20)
})

test('one old put does not hold the tombstones of its key without a bound', async () => {
  const subject = await withDead(() => false)
  for (let i = 1; i <= 5000; i++) {
    subject.delete('k7')
    subject.put('k7')
    if (i % 100 > 0) continue
    await subject.compact()
    await subject.reclaim('due')
    expect(subject.deadRecords).toBeLessThan(700)
  }
  expect(subject.state.saveRevisionRanges().length).toBeLessThan(150)
})

test('a rewrite is shortened to the free space, and is not begun without any', async () => {
  const space = { freeBytes: 50_000, keptBytes: 1e6 }
  const files = {
    ...new MemoryFiles().open(),
    revisionRangeBytes: 4096,
    diskSpace: async () => space,
  }
  const subject = await CompactedStore.open('/member/state', files)
  for (let i = 0; i < 400; i++) subject.put(i % 8 === 0 ? 'hot' : `k${i}`)
  await subject.compact()
  expect(await subject.state.isDiskNearlyFull()).toBe(true)
  expect([await subject.state.reclaim('all', () => false), subject.deadRecords]).toEqual([
    false,
    49,
  ])
  space.freeBytes = 115_000
  expect([await subject.state.reclaim('all', () => false), subject.deadRecords]).toEqual([true, 47])
})

test('an export shows the records of its moment, whatever is reclaimed later', async () => {
  const subject = await withDead((i) => i % 10 === 0)
  const expected = await subject.exported()
  const { records } = await subject.state.exportRecords(() => undefined)
  for (let i = 0; i < 400; i++) subject.put(`k${i}`)
  await subject.compact()
  await subject.reclaim('all')
  expect(await keysOf(records)).toEqual(expected)
})

test('deletions reach no table while an earlier prefetch holds its snapshot', async () => {
  const disk = new ColdDisk()
  const reading = deferred()
  disk.schedule = (finish) => void reading.promise.then(finish)
  const files = disk.wrap({ ...new MemoryFiles().open(), revisionRangeBytes: 4096 })
  const subject = await CompactedStore.open('/member/state', files)
  for (let i = 0; i < 100; i++) subject.put('hot')
  await subject.compact()
  const prefetched = subject.state.prefetch([Buffer.of(0)])
  const reclaimed = subject.state.reclaim('all', () => false)
  await turns(20)
  expect(await isSettled(reclaimed)).toBe(false)
  reading.resolve()
  expect([await prefetched, await reclaimed]).toEqual([0, true])
})

test('no record is deleted during a scan, and the wait can be canceled', async () => {
  const { state } = await withDead((i) => i < 40)
  const scan = state.scan(Buffer.of(0), Buffer.of(255))[Symbol.asyncIterator]()
  await scan.next()
  await state.reclaim('due', () => true)
  const reclaimed = state.reclaim('due', () => false)
  expect(await isSettled(reclaimed)).toBe(false)
  await scan.return?.()
  await reclaimed
  expect(state.deadBytes).toBe(0)
  // New reads leave a gap for more deletions. Closing the store ends their wait.
  const exporting = expect(state.exportRecords(() => undefined)).rejects.toThrow(ViewEndedError)
  await state.close()
  await exporting
})

test('a store that keeps dead records cannot be told from one that deletes them', async () => {
  const key = fc.nat(15).map((i) => `k${i}`)
  const step = fc.oneof(
    { weight: 12, arbitrary: fc.record({ put: key, bytes: fc.constantFrom(0, 30, 600) }) },
    { weight: 4, arbitrary: fc.record({ delete: key }) },
    { weight: 3, arbitrary: fc.constantFrom('compact', 'compact', 'restart') },
  )
  const observe = async (subject: CompactedStore): Promise<unknown> => [
    subject.store.index.dump(),
    subject.state.bytesInUse,
    subject.state.recordsInUse,
    await subject.exported(),
    await subject.store.hash(0, async () => undefined),
    await subject.store.hashAll(async () => undefined),
  ]
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 200, size: 'max' }), async (steps) => {
      const lazy = await inMemory(100)
      const eager = await inMemory(1e6)
      for (const one of steps) {
        for (const subject of [lazy, eager]) {
          if (one === 'restart') await subject.restart()
          else if (one === 'compact') await subject.compact()
          else if ('put' in one) subject.put(one.put, one.bytes)
          else subject.delete(one.delete)
        }
        if (typeof one !== 'string') continue
        // One run only, so that a restart can fall between two.
        await lazy.state.reclaim('due', () => false)
        await eager.reclaim('all')
        expect(await observe(lazy)).toEqual(await observe(eager))
      }
    }),
    { numRuns: 40 },
  )
})
