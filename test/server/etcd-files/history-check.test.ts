import { createHash } from 'node:crypto'
import fc from 'fast-check'
import { expect, test } from 'vitest'

import { AssertionError } from '../../../src/base/assert.ts'
import { crc32c } from '../../../src/base/crc32c.ts'
import type { Key } from '../../../src/base/key.ts'
import type { BackendRecord } from '../../../src/base/ports.ts'
import { EMPTY_VALUE, encodeFields, encodeTombstone } from '../../../src/mvcc/kv.ts'
import { IndexRestore } from '../../../src/mvcc/restore.ts'
import { encodeRevisionParts } from '../../../src/mvcc/revision.ts'
import { HistoryCheck } from '../../../src/server/etcd-files/history-check.ts'
import { KeyNumbering } from '../../../src/server/etcd-files/key-numbering.ts'

const steps = fc.array(
  fc.record({
    key: fc.constantFrom('a', 'b', 'c'),
    deletes: fc.boolean(),
    isLost: fc.nat(7).map((draw) => draw === 3),
  }),
  { maxLength: 30, size: 'max' },
)

/** Returns a valid history without its lost records. */
function recordsOf(
  all: readonly { key: string; deletes: boolean; isLost: boolean }[],
): BackendRecord[] {
  const live = new Map<string, { version: number; created: number }>()
  return all.flatMap(({ key, deletes, isLost }, i) => {
    const main = i + 2
    const { version, created } = live.get(key) ?? { version: 0, created: main }
    const isDeletion = deletes && live.delete(key)
    if (!isDeletion) live.set(key, { version: version + 1, created })
    const value = isDeletion
      ? encodeTombstone(key as Key)
      : encodeFields(key as Key, created, main, version + 1, EMPTY_VALUE, 0n)
    return isLost ? [] : [{ key: encodeRevisionParts(main, 0, isDeletion), value }]
  })
}

function outcomeOf(countKeys: () => number): number | 'rejected' {
  try {
    return countKeys()
  } catch (error) {
    if (error instanceof AssertionError) return 'rejected'
    throw error
  }
}

test('a restore rejects the same histories as a start, and counts the same keys', () => {
  const outcomes = new Set<number | string>()
  const compactions = fc.oneof(fc.integer({ min: -1, max: 32 }), fc.constant(Infinity))
  const law = fc.property(steps, compactions, (all, compacted) => {
    const records = recordsOf(all)
    const atStart = outcomeOf(() => {
      const marks = {
        revision: Infinity,
        compactedRevision: compacted,
        finishedCompactRevision: compacted,
      }
      const restore = new IndexRestore({ delete: () => undefined, discard: () => undefined }, marks)
      for (const record of records) restore.add(record)
      return restore.index.liveCount
    })
    const atRestore = outcomeOf(() => {
      const check = new HistoryCheck()
      for (const record of records) check.add(record, compacted)
      return check.liveCount
    })
    expect(atRestore).toBe(atStart)
    outcomes.add(atStart)
  })
  fc.assert(law, { seed: 1, numRuns: 2000 })
  expect(outcomes).toEqual(new Set([0, 1, 2, 3, 'rejected']))
})

test('every key keeps its own number, even among keys whose hashes collide', () => {
  // Among 300,000 keys, about ten pairs share the first word of their fingerprint.
  const keys = Array.from({ length: 300_000 }, (_, i) => `\xff${Math.sqrt(i)}` as Key)
  const numbering = new KeyNumbering()
  const isNumbered = (key: Key, i: number): boolean => numbering.numberOf(key) === i
  expect(keys.every(isNumbered)).toBe(true)
  expect(keys.every(isNumbered)).toBe(true)
  expect(numbering.size).toBe(keys.length)
})

test('long keys are told apart, and are not kept in memory', () => {
  const numbering = new KeyNumbering()
  const keyAt = (n: number): Key => String(n).padStart(20_000, 'k') as Key
  const before = process.memoryUsage().arrayBuffers
  for (let n = 0; n < 500; n++) numbering.numberOf(keyAt(n))
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1_000_000)
  expect(numbering.numberOf(keyAt(7))).toBe(7)
  expect(numbering.numberOf(createHash('sha256').update(keyAt(7)).digest('binary') as Key)).toBe(
    500,
  )
})

test('the checksum and the leases are those of the newest records of live keys', () => {
  const check = new HistoryCheck()
  let main = 2 ** 40
  const put = (key: string, lease: bigint): Uint8Array => {
    const value = encodeFields(key as Key, 2, ++main, 1, EMPTY_VALUE, lease)
    check.add({ key: encodeRevisionParts(main, 0, false), value }, Infinity)
    return value
  }
  for (const key of ['a', 'b', 'c']) put(key, 1n)
  const [a, b] = [put('a', 0n), put('b', 5n - 2n ** 62n)]
  check.add({ key: encodeRevisionParts(++main, 0, true), value: encodeTombstone('c' as Key) }, 0)
  expect(check.leasesInUse).toEqual(new Set([5n - 2n ** 62n]))
  expect(check.checksum).toBe((crc32c(a) + crc32c(b)) >>> 0)
})
