import assert from 'node:assert/strict'
import fc from 'fast-check'
import { test } from 'vitest'
import { RaftLog } from '../../../src/raft/raft-log.ts'
import type { Entry } from '../../../src/raft/types.ts'
import { entriesAfter } from '../../../src/server/bootstrap/log-revision.ts'
import { EntryReplay } from '../../../src/storage/log/entry-replay.ts'

const blocks = fc.array(
  fc.record({
    /** A new leader replaces up to this many uncommitted entries. */
    replaced: fc.constantFrom(0, 0, 0, 1, 3),
    changes: fc.array(fc.constantFrom(false, false, false, true), { minLength: 1, maxLength: 6 }),
    uncommitted: fc.nat(5),
  }),
  { minLength: 1 },
)
type Blocks = typeof blocks extends fc.Arbitrary<infer Value> ? Value : never

function replayOf(plan: Blocks, bytesMax: number) {
  const replay = new EntryReplay(bytesMax)
  const log: Entry[] = []
  let hardState = { term: 1, vote: '', commit: 0 }
  for (const { replaced, changes, uncommitted } of plan) {
    const term = hardState.term + Math.sign(replaced)
    log.length = Math.max(hardState.commit, log.length - replaced)
    const entries = changes.map((isChange, at): Entry => {
      const index = log.length + at + 1
      const type = isChange ? 'EntryConfChange' : 'EntryNormal'
      return { index, term, type, data: Uint8Array.of(index, term) }
    })
    log.push(...entries)
    hardState = { term, vote: '', commit: Math.max(hardState.commit, log.length - uncommitted) }
    replay.add({ sequence: 0, previousChecksum: 0, compacted: 0, reset: false, hardState, entries })
  }
  return { replay, log, hardState }
}

test('a start that leaves entries on disk knows the same log as one that loads them', async () => {
  const limits = fc.constantFrom(0, 1000, Infinity)
  const law = fc.asyncProperty(blocks, limits, fc.nat(), async (plan, bytesMax, draw) => {
    const { replay, log, hardState } = replayOf(plan, bytesMax)
    const compacted = draw % (hardState.commit + 1)
    const live = log.slice(compacted)
    const recovered = { ...replay.live(compacted), hardState, compacted, bytes: 0 }
    if (bytesMax === 0) assert.equal(recovered.evicted, hardState.commit)
    assert.equal(recovered.entries[0]?.index, live[0]?.index)

    const snapshot = { snapshotIndex: compacted, snapshotTerm: log[compacted - 1]?.term ?? 0 }
    const raftLog = new RaftLog({ ...recovered, ...snapshot, applied: compacted })
    assert.equal(raftLog.lastIndex, log.length)
    for (const { index, term } of live) assert.equal(raftLog.term(index), term)
    const changes = live.filter(({ type }) => type === 'EntryConfChange')
    assert.deepEqual(raftLog.unappliedConfChanges, changes)

    const read = async (first: number, last: number) =>
      log.slice(first - 1, Math.min(last, first + 2))
    const whole: Entry[] = []
    for await (const entry of entriesAfter(compacted, recovered, { read })) whole.push(entry)
    assert.deepEqual(whole, live)
  })
  await fc.assert(law)
})
