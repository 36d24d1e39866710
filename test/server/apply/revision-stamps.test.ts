import fc from 'fast-check'
import { expect, test } from 'vitest'
import { MESSAGE_BYTES_MAX, RevisionStamps } from '../../../src/server/apply/revision-stamps.ts'
import { decodeBlocks, encodeBlocks, UNSTAMPED } from '../../../src/server/apply/stamp-block.ts'
import { stamp, stamped, START_MS } from '../support/stamps.ts'

const write = fc.record({
  afterMs: fc.nat(3),
  user: fc.constantFrom('', 'ann', '鲍勃'),
  message: fc.constantFrom('', 'why', '0', '原因\n'),
})

test('stamps read the same after they are saved, cut at any revision and replayed', () => {
  const writes = fc.array(write, { minLength: 1, maxLength: 900, size: 'max' })
  const law = fc.property(writes, fc.nat(), (list, cut) => {
    let timeMs = START_MS
    const expected = list.map(
      ({ afterMs, user, message }) => [(timeMs += afterMs), user, message] as const,
    )
    const [stamps, restarted] = [new RevisionStamps(), new RevisionStamps()]
    for (const [i, fields] of expected.entries()) stamp(stamps, i + 2, ...fields)
    const checkpoint = 1 + (cut % (list.length + 1))
    restarted.adopt(decodeBlocks(encodeBlocks(stamps.blocks())), checkpoint)
    expect(restarted.get(checkpoint + 1)).toBeUndefined()
    for (const [i, fields] of expected.entries()) {
      if (i + 2 > checkpoint) stamp(restarted, i + 2, ...fields)
    }
    const read = expected.map((_, i) => [
      restarted.timeOf(i + 2),
      restarted.get(i + 2)?.author,
      restarted.messageOf(i + 2),
    ])
    expect(read).toEqual(expected)
  })
  fc.assert(law, { numRuns: 30 })
})

test('a revision from an entry without a time is dated no later than the next entry', () => {
  const stamps = stamped([10, undefined, undefined, 20, undefined])
  expect(stamps.get(3)).toMatchObject({ author: UNSTAMPED, timeMs: START_MS + 20_000 })
  expect([3, 4, 6].map((revision) => stamps.timeOf(revision))).toEqual(Array(3).fill(undefined))
  expect(stamps.timeOf(5)).toBe(START_MS + 20_000)
})

test('a small step back is smoothed, and a clock that was far ahead is not followed', () => {
  const stamps = stamped([10, 9, 9000, 11])
  const seconds = [2, 3, 4, 5].map((revision) => ((stamps.timeOf(revision) ?? 0) - START_MS) / 1000)
  expect(seconds).toEqual([10, 10, 9000, 11])
})

test('alternating users cost four bytes per revision, until compaction drops them', () => {
  const stamps = new RevisionStamps()
  for (let revision = 2; revision <= 50_000; revision++) {
    stamp(stamps, revision, START_MS + revision, revision % 2 === 0 ? 'ann' : 'bob')
  }
  expect(encodeBlocks(stamps.blocks()).length).toBeLessThan(4 * 50_000)
  stamps.compact(49_000)
  expect(encodeBlocks(stamps.blocks()).length).toBeLessThan(4 * 1300)
  expect([stamps.get(100), stamps.get(49_000)?.author]).toEqual([undefined, 'ann'])
})

test('a copy that is made page by page has the same stamps', () => {
  const writes = fc.array(write, { maxLength: 900, size: 'max' })
  const law = fc.property(writes, fc.integer({ min: 1, max: 400 }), (list, pageSize) => {
    const [stamps, copy] = [new RevisionStamps(), new RevisionStamps()]
    let timeMs = START_MS
    for (const [i, one] of list.entries())
      stamp(stamps, i + 2, (timeMs += one.afterMs), one.user, one.message)
    for (let pages = 0; pages <= list.length / pageSize; pages++) {
      const page = stamps.list(copy.lastRevision + 1, Infinity, pageSize)
      expect(page.length).toBeLessThanOrEqual(pageSize)
      for (const run of page) copy.copy(run)
    }
    expect(copy.blocks()).toEqual(stamps.blocks())
  })
  fc.assert(law, { numRuns: 30 })
})

test('only the oldest messages are dropped at the limit, and a compaction makes room', () => {
  const stamps = new RevisionStamps()
  const messageOf = (revision: number): string => String(revision).padEnd(200)
  const writeUpTo = (last: number): void => {
    for (let at = stamps.lastRevision + 1; at <= last; at++)
      stamp(stamps, at, START_MS, 'ann', messageOf(at))
  }
  writeUpTo(20_000)
  expect(stamps.messageOf(2)).toBe(messageOf(2))
  writeUpTo(30_000)
  expect(encodeBlocks(stamps.blocks()).length).toBeLessThan(1.05 * MESSAGE_BYTES_MAX)
  expect(stamps.get(2)).toMatchObject({ author: 'ann', timeMs: START_MS, message: '' })
  expect(stamps.messageOf(10_000)).toBe(messageOf(10_000))
  stamps.compact(25_000)
  writeUpTo(44_000)
  expect(stamps.messageOf(25_000)).toBe(messageOf(25_000))
})

test('a snapshot without stamps leaves the earlier ones in place', () => {
  const stamps = stamped([10, 20])
  stamps.adopt([], 9)
  expect([stamps.timeOf(3), stamps.timeOf(4)]).toEqual([START_MS + 20_000, undefined])
})

test('a block with invalid bytes makes its times unknown', () => {
  const law = fc.property(fc.uint8Array(), (bytes) => {
    const stamps = new RevisionStamps()
    stamps.adopt([[1, 5, 0, 0, bytes]], 5)
    expect([stamps.timeOf(3), decodeBlocks(bytes)]).toEqual([undefined, []])
  })
  fc.assert(law)
})
