/** Each rule is seen to fail: a fake member does what a correct one never does. */

import { expect, test } from 'vitest'
import type { RawNode } from '../../../src/raft/raw-node.ts'
import type { Entry, Message, Ready, Role } from '../../../src/raft/types.ts'
import { DurableLog } from './durable-log.ts'
import { DurabilityRules, ReadBounds } from './durability-rules.ts'
import { RaftRules } from './raft-rules.ts'

const entry = (index: number, term: number, type: Entry['type'] = 'EntryNormal'): Entry => ({
  index,
  term,
  type,
  data: new Uint8Array(0),
})

const NOTHING: Ready = {
  messages: [],
  committedEntries: [],
  readStates: [],
  refusedProposals: [],
  snapshotsToSend: [],
}

/** Member `a` of three in term 3. Its log holds 1/2 and 2/3, and the disk of `b` is empty. */
class FakeNode {
  readonly id = 'a'
  readonly reported: string[] = []
  term = 3
  role: Role = 'leader'
  committed = 0
  appliedIndex = 0
  vote = ''
  voters = ['a', 'b', 'c']
  log = [entry(1, 2), entry(2, 3)]
  progress = new Map<string, { match: number }>()
  #effect: Partial<FakeNode> = {}
  #next = NOTHING

  constructor() {
    const report = (kind: string): void => void this.reported.push(kind)
    const promises = new DurabilityRules(report)
    promises.onLife('b', new DurableLog())
    new RaftRules(report, promises).watch(this as unknown as RawNode, 'a')
  }

  /** Steps a message from `b` that has the given effect. */
  receives(message: Partial<Message>, effect: Partial<FakeNode>): this {
    this.#effect = effect
    this.step({ from: 'b', ...message })
    return this
  }

  handsOut(parts: Partial<Ready>, state: Partial<FakeNode> = {}): this {
    Object.assign(this, state)
    this.#next = { ...NOTHING, ...parts }
    this.ready()
    return this
  }

  step(_message: object): void {
    Object.assign(this, this.#effect)
  }

  ready(): Ready {
    return this.#next
  }

  applied(_index: number): void {}

  transferLeadership(): void {}

  entry(index: number): Entry | undefined {
    return this.log[index - 1]
  }

  status(): object {
    const { role, term, vote, voters, progress, committed: commit, appliedIndex: applied } = this
    return { role, term, vote, voters, progress, commit, applied, lastIndex: this.log.length }
  }
}

const committed = (): FakeNode => new FakeNode().handsOut({}, { committed: 2 })
const sent = (type: Message['type']): Partial<Ready> => ({
  messages: [{ type, to: 'b' } as Message],
})
const snapshot = (index: number): Partial<Ready> => ({
  snapshot: { index, term: 3, confState: { voters: ['a'], learners: [] } },
})

/** Each case runs twice: with the bug, and without it. */
const CASES: [kind: string, claim: string, run: (hasBug: boolean) => FakeNode][] = [
  [
    'committed-without-right',
    'a leader commits an entry of an older term',
    (hasBug) => new FakeNode().handsOut({}, { committed: hasBug ? 1 : 2 }),
  ],
  [
    'committed-without-right',
    'a follower commits first',
    (hasBug) => new FakeNode().handsOut({}, { committed: 2, role: hasBug ? 'follower' : 'leader' }),
  ],
  [
    'committed-beyond-match',
    'a follower commits more than its leader allows',
    (hasBug) =>
      committed()
        .handsOut({}, { committed: 0 })
        .receives({ type: 'MsgHeartbeat', commit: 1 }, { committed: hasBug ? 2 : 1 }),
  ],
  [
    'voted-for-stale-log',
    'a member votes for a log that ends in an older term',
    (hasBug) =>
      new FakeNode().receives(
        { type: 'MsgVote', index: 2, logTerm: hasBug ? 2 : 3 },
        { vote: 'b' },
      ),
  ],
  [
    'match-not-durable',
    'a leader counts an entry that the follower has not written',
    (hasBug) =>
      new FakeNode().receives(
        { type: 'MsgAppResp' },
        { progress: new Map([['b', { match: hasBug ? 1 : 0 }]]) },
      ),
  ],
  [
    'stale-response-counted',
    'a leader counts a response from an older term',
    (hasBug) =>
      new FakeNode().receives(
        { type: 'MsgAppResp', term: hasBug ? 2 : 3 },
        { progress: new Map([['b', { match: 1 }]]), log: [] },
      ),
  ],
  [
    'stepped-down-too-early',
    'a leader steps down before the others know of the commit',
    (hasBug) =>
      new FakeNode().receives(
        { type: 'MsgHeartbeatResp' },
        { role: 'follower', appliedIndex: hasBug ? 2 : 0 },
      ),
  ],
  [
    'committed-replaced',
    'a write replaces a committed entry',
    (hasBug) => committed().handsOut({ append: { entries: [entry(hasBug ? 2 : 3, 4)] } }),
  ],
  [
    'applied-out-of-order',
    'a member skips an entry',
    (hasBug) => committed().handsOut({ committedEntries: [entry(hasBug ? 2 : 1, 3)] }),
  ],
  [
    'wrong-snapshot',
    'a member installs a state that is not committed',
    (hasBug) => committed().handsOut(snapshot(hasBug ? 3 : 2), { log: [] }),
  ],
  [
    'wrong-snapshot',
    'a member installs a state that its log contains',
    (hasBug) => committed().handsOut(snapshot(2), hasBug ? {} : { log: [] }),
  ],
  [
    'campaigned-too-early',
    'a member campaigns with an unapplied membership change',
    (hasBug) =>
      committed().handsOut(sent('MsgVote'), {
        role: 'candidate',
        log: [entry(1, 2, 'EntryConfChange')],
        appliedIndex: hasBug ? 0 : 1,
      }),
  ],
  [
    'transfer-to-lagging',
    'a leader hands over to a member that lacks entries',
    (hasBug) => {
      const node = new FakeNode().handsOut({}, hasBug ? {} : { log: [] })
      node.transferLeadership()
      return node.handsOut(sent('MsgTimeoutNow'))
    },
  ],
  [
    'configuration-differs',
    'two configurations exist at one applied index',
    (hasBug) => {
      const node = committed()
      node.applied(2)
      if (hasBug) node.voters = ['a', 'b']
      node.applied(2)
      return node
    },
  ],
]

test.each(CASES)('the simulator reports %s when %s', (kind, _claim, run) => {
  expect(run(false).reported).toEqual([])
  expect(run(true).reported).toEqual([kind])
})

test('the simulator reports the answer to a read that nobody has asked for', () => {
  const reported: string[] = []
  const reads = new ReadBounds(
    (kind) => void reported.push(kind),
    () => 0,
  )
  const raw = { readIndex: () => ({ ok: true }) } as unknown as RawNode
  reads.watch(raw)
  raw.readIndex('r')
  const answer = { ...NOTHING, readStates: [{ index: 0, context: 'r' }] }
  reads.onReady('a', answer)
  expect(reported).toEqual([])
  reads.onReady('b', { ...NOTHING, readStates: [{ index: 0, context: 'other' }] })
  expect(reported).toEqual(['read-unasked'])
})
