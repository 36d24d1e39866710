import fc from 'fast-check'
import { expect, test } from 'vitest'
import { RevisionStamps } from '../../../src/server/apply/revision-stamps.ts'
import { decodeBlocks, encodeBlocks, UNSTAMPED } from '../../../src/server/apply/stamp-block.ts'
import { stamp, stamped, START_MS } from '../support/stamps.ts'

const write = fc.record({ afterMs: fc.nat(3), user: fc.constantFrom('', 'ann', '鲍勃') })

test('stamps read the same after they are saved, cut at any revision and replayed', () => {
  const writes = fc.array(write, { minLength: 1, maxLength: 900, size: 'max' })
  const law = fc.property(writes, fc.nat(), (list, cut) => {
    let timeMs = START_MS
    const expected = list.map(({ afterMs, user }) => [(timeMs += afterMs), user] as const)
    const [stamps, restarted] = [new RevisionStamps(), new RevisionStamps()]
    for (const [i, [time, user]] of expected.entries()) stamp(stamps, i + 2, time, user)
    const checkpoint = 1 + (cut % (list.length + 1))
    restarted.adopt(decodeBlocks(encodeBlocks(stamps.blocks())), checkpoint)
    expect(restarted.get(checkpoint + 1)).toBeUndefined()
    for (const [i, [time, user]] of expected.entries()) {
      if (i + 2 > checkpoint) stamp(restarted, i + 2, time, user)
    }
    const read = expected.map((_, i) => [restarted.timeOf(i + 2), restarted.get(i + 2)?.author])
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
