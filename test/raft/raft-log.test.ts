import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { AssertionError } from '../../src/base/assert.ts'
import { RaftLog, entryBytes } from '../../src/raft/raft-log.ts'
import type { Entry } from '../../src/raft/types.ts'
import { EMPTY_HARD_STATE } from '../../src/raft/types.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

function entry(index: number, term: number, size = 0): Entry {
  return { index, term, type: 'EntryNormal', data: new Uint8Array(size) }
}

function logOf(...terms: number[]): RaftLog {
  return new RaftLog({
    hardState: EMPTY_HARD_STATE,
    snapshotIndex: 0,
    snapshotTerm: 0,
    applied: 0,
    entries: terms.map((term, at) => entry(at + 1, term)),
  })
}

function terms(log: RaftLog): (number | undefined)[] {
  const found: (number | undefined)[] = []
  for (let index = log.firstIndex; index <= log.lastIndex; index++) found.push(log.term(index))
  return found
}

test('counts the unapplied payload across appends, conflicts, applies and snapshots', () => {
  const log = new RaftLog({
    hardState: EMPTY_HARD_STATE,
    snapshotIndex: 0,
    snapshotTerm: 0,
    applied: 1,
    entries: [entry(1, 1, 1), entry(2, 1, 20), entry(3, 1, 300)],
  })
  const seen = [log.unappliedBytes]
  log.maybeAppend(2, 1, [entry(3, 2, 4000)])
  seen.push(log.unappliedBytes)
  log.commitTo(2)
  log.beginApply(Infinity)
  log.appliedTo(2)
  seen.push(log.unappliedBytes)
  log.restore(9, 2)
  expect([...seen, log.unappliedBytes]).toEqual([320, 4020, 4000, 0])
})

test('evicts unapplied entries only once they are committed and durable, and reads them back', () => {
  const log = logOf()
  const change: Entry = { ...entry(2, 1, 10), type: 'EntryConfChange' }
  const entries = [entry(1, 1, 10), change, entry(3, 2, 10), entry(4, 2, 10)]
  log.maybeAppend(0, 0, entries)
  log.commitTo(3)
  log.shrinkUnapplied(0)
  expect(log.evicted).toBe(0)
  log.beginWrite()
  log.finishWrite()
  log.shrinkUnapplied(40)
  expect(log.evicted).toBe(0)
  log.shrinkUnapplied(39)
  expect([log.evicted, log.unappliedBytes, log.needsReadBack]).toEqual([3, 10, true])
  expect([terms(log), log.unappliedConfChanges]).toEqual([[1, 1, 2, 2], [change]])
  log.onReadBack(entries.slice(0, 3))
  log.commitTo(4)
  expect([log.beginApply(Infinity, 1), log.beginApply(Infinity), log.beginApply(Infinity)]).toEqual(
    [entries.slice(0, 1), entries.slice(1, 3), entries.slice(3)],
  )
})

/** The log as an array of terms, index 1 first, done the obvious way. */
class NaiveLog {
  terms: number[] = []
  compacted = 0
  committed = 0
  applied = 0
  /** The contents of a disk that performs every write exactly as requested. */
  disk: number[] = []
  writing: { from: number; terms: number[] } | undefined

  maybeAppend(prev: number, prevTerm: number, added: number[]): number | undefined {
    if ((prev === 0 ? 0 : this.terms[prev - 1]) !== prevTerm) return undefined
    const conflict = added.findIndex((term, at) => this.terms[prev + at] !== term)
    if (conflict !== -1) {
      this.terms = [...this.terms.slice(0, prev + conflict), ...added.slice(conflict)]
    }
    return prev + added.length
  }
}

type Step =
  | { do: 'lead'; count: number }
  | { do: 'follow'; prev: number; bump: number; count: number }
  | { do: 'write' | 'written' | 'apply' }
  | { do: 'commit' | 'compact'; to: number }

const steps: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ do: fc.constant('lead' as const), count: fc.integer({ min: 1, max: 3 }) }),
  fc.record({
    do: fc.constant('follow' as const),
    prev: fc.nat(12),
    bump: fc.nat(2),
    count: fc.nat(4),
  }),
  fc.record({ do: fc.constantFrom('write' as const, 'written' as const, 'apply' as const) }),
  fc.record({ do: fc.constantFrom('commit' as const, 'compact' as const), to: fc.nat(20) }),
)

/** Does one step to both logs; steps that the log's callers rule out are left out. */
function perform(step: Step, log: RaftLog, naive: NaiveLog): void {
  const lastTerm = naive.terms.at(-1) ?? 1
  switch (step.do) {
    case 'lead':
      for (let at = 0; at < step.count; at++) {
        expect(log.append(lastTerm, 'EntryNormal', new Uint8Array(0))).toBe(naive.terms.length + 1)
        naive.terms.push(lastTerm)
      }
      return
    case 'follow': {
      const prev = naive.committed + step.prev
      const prevTerm = prev === 0 ? 0 : (naive.terms[prev - 1] ?? lastTerm)
      const term = Math.max(prevTerm, lastTerm) + step.bump
      const added = Array.from({ length: step.count }, (_, at) => {
        // Half of them agree with what is there, so that duplicates and conflicts both occur.
        return step.bump === 0 ? (naive.terms[prev + at] ?? term) : term
      })
      const entries = added.map((each, at) => entry(prev + at + 1, each))
      expect(log.maybeAppend(prev, prevTerm, entries)).toBe(
        naive.maybeAppend(prev, prevTerm, added),
      )
      return
    }
    case 'write': {
      if (log.writing) return
      const from = log.durable
      const entries = log.beginWrite()
      expect(entries.map((each) => each.term)).toEqual(naive.terms.slice(from))
      naive.writing = { from, terms: entries.map((each) => each.term) }
      return
    }
    case 'written':
      if (naive.writing === undefined) return
      naive.disk = [...naive.disk.slice(0, naive.writing.from), ...naive.writing.terms]
      naive.writing = undefined
      log.finishWrite()
      return
    case 'commit': {
      const to = Math.min(step.to, naive.terms.length)
      naive.committed = Math.max(naive.committed, to)
      log.commitTo(to)
      return
    }
    case 'apply': {
      const entries = log.beginApply(entryBytes(entry(1, 1)) * 2)
      expect(entries.length).toBeLessThanOrEqual(2)
      for (const each of entries) {
        expect(each.index).toBe(naive.applied + 1)
        expect(each.term).toBe(naive.terms[naive.applied])
        naive.applied++
      }
      log.appliedTo(naive.applied)
      return
    }
    case 'compact': {
      const to = Math.min(step.to, naive.applied)
      naive.compacted = Math.max(naive.compacted, to)
      log.compact(to)
    }
  }
}

function check(log: RaftLog, naive: NaiveLog): void {
  expect(log.lastIndex).toBe(naive.terms.length)
  expect(log.lastTerm).toBe(naive.terms.at(-1) ?? 0)
  expect(log.snapshotIndex).toBe(naive.compacted)
  expect(log.committed).toBe(naive.committed)
  for (let index = 1; index <= naive.terms.length + 1; index++) {
    const known = index >= naive.compacted
    expect(log.term(index)).toBe(known ? naive.terms[index - 1] : undefined)
  }
  // Durable entries are the same on disk and in memory.
  expect(naive.disk.slice(0, log.durable)).toEqual(naive.terms.slice(0, log.durable))
  expect(naive.applied).toBeLessThanOrEqual(Math.min(log.durable, naive.committed))
}

describe('raft log', () => {
  test('the log behaves like an array, and reports as durable only entries on disk', () => {
    fc.assert(
      fc.property(fc.array(steps, { maxLength: 60, size: 'max' }), (script) => {
        const log = logOf()
        const naive = new NaiveLog()
        for (const step of script) {
          perform(step, log, naive)
          check(log, naive)
        }
      }),
      { numRuns: 80 * TEST_FACTOR },
    )
  })

  test('findConflictByTerm returns the last entry whose term is not higher', () => {
    const sorted = fc.array(fc.integer({ min: 1, max: 6 }), { maxLength: 20 })
    fc.assert(
      fc.property(sorted, fc.nat(22), fc.nat(7), (unsorted, index, term) => {
        const log = logOf(...unsorted.sort((a, b) => a - b))
        let slow = Math.min(index, log.lastIndex)
        while ((log.term(slow) as number) > term) slow--
        expect(log.findConflictByTerm(index, term)).toBe(slow)
      }),
    )
  })

  test('findConflictByTerm stops just before the first entry of a compacted log', () => {
    const log = logOf(1, 1, 3, 3)
    log.commitTo(4)
    log.beginApply(1000)
    log.appliedTo(4)
    log.compact(3)
    expect(log.findConflictByTerm(4, 3)).toBe(4)
    expect(log.findConflictByTerm(4, 2)).toBe(2)
    expect(log.findConflictByTerm(1, 9)).toBe(1)
  })

  test('a completed write does not count for entries that were replaced during it (ABA)', () => {
    const log = logOf(1)
    log.maybeAppend(1, 1, [entry(2, 2), entry(3, 2)])
    log.beginWrite()
    log.maybeAppend(1, 1, [entry(2, 3)])
    // A later leader brings the first entries back; the write that holds them is still going on.
    log.maybeAppend(1, 1, [entry(2, 4), entry(3, 4)])
    log.finishWrite()
    expect(log.durable).toBe(1)
    expect(log.beginWrite().map((each) => each.term)).toEqual([4, 4])
  })

  test('a completed write counts up to the first entry that was replaced', () => {
    const log = logOf(1)
    log.maybeAppend(1, 1, [entry(2, 2), entry(3, 2)])
    log.beginWrite()
    log.maybeAppend(2, 2, [entry(3, 3)])
    log.finishWrite()
    expect(log.durable).toBe(2)
  })

  test('committed entries are applied only once they are durable', () => {
    const log = logOf()
    log.append(1, 'EntryNormal', new Uint8Array(0))
    log.commitTo(1)
    expect(log.beginApply(1000)).toEqual([])
    log.beginWrite()
    expect(log.hasCommitted()).toBe(false)
    log.finishWrite()
    expect(log.beginApply(1000)).toHaveLength(1)
  })

  test('a slice holds the entries that fit, and at least one', () => {
    const log = logOf()
    for (let at = 0; at < 4; at++) log.append(1, 'EntryNormal', new Uint8Array(10))
    const one = entryBytes(entry(1, 1, 10))
    expect(log.slice(1, 4, 0)).toHaveLength(1)
    expect(log.slice(1, 4, one * 2)).toHaveLength(2)
    expect(log.slice(2, 3, one * 9).map((each) => each.index)).toEqual([2, 3])
  })

  test('the log refuses to replace a committed entry', () => {
    const log = logOf(1, 1)
    log.commitTo(2)
    expect(() => log.maybeAppend(1, 1, [entry(2, 2)])).toThrow(AssertionError)
    expect(terms(log)).toEqual([1, 1])
  })

  test('the log refuses gaps, decreasing terms and inconsistent positions', () => {
    expect(() => logOf(2, 1)).toThrow(AssertionError)
    const log = logOf(1)
    expect(() => log.maybeAppend(1, 1, [entry(3, 1)])).toThrow(AssertionError)
    expect(() => log.commitTo(9)).toThrow(AssertionError)
    expect(() => log.finishWrite()).toThrow(AssertionError)
    expect(() => logOf(1).compact(1)).toThrow(AssertionError)
  })
})

describe('a log restored from a snapshot', () => {
  test('a restored log is empty, and durable, committed and applied up to the snapshot', () => {
    const log = logOf(1, 1, 2)
    log.restore(9, 4)
    const { snapshotIndex, firstIndex, lastIndex, lastTerm } = log
    expect({ snapshotIndex, firstIndex, lastIndex, lastTerm }).toEqual({
      snapshotIndex: 9,
      firstIndex: 10,
      lastIndex: 9,
      lastTerm: 4,
    })
    const { committed, applying, applied, durable } = log
    expect({ committed, applying, applied, durable }).toEqual({
      committed: 9,
      applying: 9,
      applied: 9,
      durable: 9,
    })
    expect(log.term(9)).toBe(4)
    expect(log.term(3)).toBeUndefined()
    expect(log.append(5, 'EntryNormal', new Uint8Array(0))).toBe(10)
  })

  test('a restored log may end earlier than the old one', () => {
    const log = logOf(1, 1, 2, 2)
    log.restore(3, 3)
    expect(log.lastIndex).toBe(3)
    expect(log.term(4)).toBeUndefined()
  })

  test('the log refuses a restore during a write or apply, or to a committed index', () => {
    const writing = logOf(1)
    writing.append(1, 'EntryNormal', new Uint8Array(0))
    writing.beginWrite()
    expect(() => writing.restore(9, 1)).toThrow(AssertionError)
    const applying = logOf(1, 1)
    applying.commitTo(1)
    applying.beginApply(100)
    expect(() => applying.restore(9, 1)).toThrow(AssertionError)
    const behind = logOf(1, 1)
    behind.commitTo(2)
    expect(() => behind.restore(2, 1)).toThrow(AssertionError)
  })
})

describe('the entries of a founder', () => {
  const named = (index: number, term: number, name: string): Entry => ({
    ...entry(index, term),
    data: Buffer.from(name),
  })
  const LEADER = [named(1, 1, 'a'), named(2, 1, 'b')]
  const own = (...more: Entry[]): RaftLog =>
    new RaftLog({
      hardState: EMPTY_HARD_STATE,
      snapshotIndex: 0,
      snapshotTerm: 0,
      applied: 0,
      entries: [named(1, 1, 'a'), named(2, 1, 'x'), ...more],
      lastFoundingIndex: 2,
    })
  const texts = (log: RaftLog): string[] =>
    log.slice(1, log.lastIndex, Infinity).map(({ data }) => Buffer.from(data).toString())

  test('uncommitted founding entries do not match by term, so the leader starts at index 1', () => {
    const log = own()
    expect(log.maybeAppend(2, 1, [entry(3, 2)])).toBeUndefined()
    expect(log.findConflictByTerm(2, 1)).toBe(0)
    expect(texts(log)).toEqual(['a', 'x'])
  })

  test('the first leader’s founding entries replace the others, even after a failed leader', () => {
    for (const log of [own(), own(named(3, 2, 'in vain'))]) {
      expect(log.maybeAppend(0, 0, [...LEADER, named(3, 3, 'first')])).toBe(3)
      expect(texts(log)).toEqual(['a', 'b', 'first'])
    }
  })

  test('founding entries match if the entry after them does, so later entries stay', () => {
    const log = own()
    log.maybeAppend(0, 0, [...LEADER, entry(3, 2), entry(4, 2)])
    expect(log.maybeAppend(0, 0, [...LEADER, entry(3, 2)])).toBe(3)
    expect(log.lastIndex).toBe(4)
  })

  test('committed founding entries match like any others', () => {
    const log = own(entry(3, 2))
    log.commitTo(3)
    expect(log.matches(2, 1)).toBe(true)
    expect(log.findConflictByTerm(2, 1)).toBe(2)
  })
})

test('eviction bounds the applied entries in memory, and keeps their terms and all later entries', () => {
  const terms = [1, 1, 2, 2, 2, 5, 5, 6]
  const entries = terms.map((term, at): Entry => ({
    index: at + 1,
    term,
    type: 'EntryNormal',
    data: new Uint8Array(76),
  }))
  const hardState = { term: 6, vote: '', commit: 7 }
  const log = new RaftLog({ hardState, snapshotIndex: 0, snapshotTerm: 0, entries, applied: 6 })
  const evictedAt = (maxBytes: number): number => {
    log.shrinkCache(maxBytes)
    return log.evicted
  }
  expect([600, 599, 0].map(evictedAt)).toEqual([0, 4, 6])
  expect(entries.map(({ index }) => log.term(index))).toEqual(terms)
  expect([log.firstIndex, log.entry(6), log.entry(7)]).toEqual([1, undefined, entries[6]])
  expect(log.findConflictByTerm(8, 4)).toBe(5)
  log.compact(4)
  expect([3, 4, 5, 6].map((index) => log.term(index))).toEqual([undefined, 2, 2, 5])
})

test('cached entries keep their data, but not the larger buffers in which they arrived', () => {
  const maxBytes = 128 * 1024
  const sizes = fc.oneof(fc.nat(100), fc.nat(16 * 1024))
  const law = fc.property(fc.array(fc.array(sizes), { minLength: 5 }), (batches) => {
    const log = logOf()
    const sent: Uint8Array[] = []
    for (const batch of batches) {
      for (const size of batch) {
        sent.push(new Uint8Array(64 * 1024).subarray(0, size).fill(sent.length + 1))
        log.append(1, 'EntryNormal', sent.at(-1)!)
      }
      log.beginWrite()
      log.finishWrite()
      log.commitTo(log.lastIndex)
      log.beginApply(Infinity)
      log.appliedTo(log.lastIndex)
      log.shrinkCache(maxBytes)
    }
    const cached = log.slice(log.evicted + 1, log.lastIndex, Infinity)
    for (const { index, data } of cached) expect(Buffer.compare(data, sent[index - 1]!)).toBe(0)
    const buffers = [...new Set(cached.map(({ data }) => data.buffer))]
    expect(buffers.reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(3 * maxBytes)
  })
  fc.assert(law)
})
