/**
 * Invariants that must hold at every step, whatever clients see:
 * - A term has one leader. It is a voter, was elected by a majority, and has every committed entry.
 * - Entries with the same index and term are equal, except for founding entries, and so are their
 *   predecessors.
 * - A committed entry never changes.
 * - No member votes twice or forgets a term that it acted in.
 * - Only one membership change is pending at a time.
 * - Members with the same applied index have the same state.
 * - A revision consists of the same changes wherever and however often it is applied.
 *
 * durability-rules.ts checks durability.
 */

import { crc32c } from '../../../src/base/crc32c.ts'
import type { Change } from '../../../src/mvcc/change.ts'
import type { Commit } from '../../../src/mvcc/commit.ts'
import { decodeKeyValue } from '../../../src/mvcc/kv.ts'
import type { RawNode } from '../../../src/raft/raw-node.ts'
import type { Entry, MemberId, Message, Ready } from '../../../src/raft/types.ts'
import { FOUNDING_TERM } from '../../../src/server/bootstrap/founding-entries.ts'
import { HashQueue } from '../../../src/server/apply/hash-queue.ts'
import { StateHash, type StatePoint } from '../../../src/server/apply/state-hash.ts'
import type { Census } from '../report/census.ts'
import type { KvEvent, MemberLog, RevisionChanges } from '../check/history.ts'
import { Moments } from '../faults/moments.ts'
import { SOURCE } from '../world/origin.ts'
import { DurabilityRules, ReadBounds } from './durability-rules.ts'
import { RaftRules } from './raft-rules.ts'
import { StampRules } from './stamp-rules.ts'
import type { DurableLog } from './durable-log.ts'
import type { Owner, World } from '../world/world.ts'
import { RareLogEvents } from '../report/rare-events.ts'

interface Fingerprint {
  readonly term: number
  readonly hash: number
  readonly by: string
}

interface GrowingLog extends MemberLog {
  readonly changes: RevisionChanges[]
}

export class Invariants {
  readonly #world: World
  readonly #census: Census
  readonly #report: (kind: string, sentence: string) => void
  readonly #leaders = new Map<number, MemberId>()
  readonly #candidates = new Map<number, Set<MemberId>>()
  readonly #entries = new Map<string, Fingerprint>()
  /** The term of each entry's predecessor, by index and term. */
  readonly #before = new Map<string, number>()
  readonly #committed = new Map<number, Fingerprint>()
  readonly #states = new Map<number, Fingerprint>()
  readonly #revisions = new Map<number, { readonly hash: number; readonly by: string }>()
  readonly #logs = new Map<string, GrowingLog[]>()
  /** The highest term in which each member did something that requires the term to be durable. */
  readonly #promised = new Map<MemberId, number>()
  readonly #votes = new Map<string, MemberId>()
  readonly #isSnapshotUnderWay: () => boolean
  readonly promises: DurabilityRules
  readonly rules: RaftRules
  readonly stamps: StampRules
  readonly moments = new Moments()
  /** The first entry that any member applied at each index. */
  readonly committedEntries = new Map<number, Entry>()
  #committedIndex = 0
  /** The highest commit index that any member knew in each term. */
  readonly #committedIn = new Map<number, number>()

  constructor(
    world: World,
    census: Census,
    report: (kind: string, sentence: string) => void,
    isSnapshotUnderWay: () => boolean,
  ) {
    this.#isSnapshotUnderWay = isSnapshotUnderWay
    this.#world = world
    this.#census = census
    this.#report = report
    this.promises = new DurabilityRules(report)
    this.stamps = new StampRules(report)
    this.rules = new RaftRules(report, this.promises)
  }

  get leaderTerms(): number {
    return this.#leaders.size
  }

  get committedIndex(): number {
    return this.#committedIndex
  }

  memberLogs(): MemberLog[] {
    return [...this.#logs.values()].flat()
  }

  /** Checks all of Raft's output. Without `delaysCommits`, followers learn of commits at once. */
  watch(raw: RawNode, owner: Owner, disk: DurableLog, delaysCommits = false): void {
    const ready = raw.ready.bind(raw)
    const reads = new ReadBounds(this.#report, () => this.#committedIndex)
    reads.watch(raw)
    this.promises.onLife(raw.id, disk)
    let commit = 0
    const sightings = new RareLogEvents(this.#census)
    sightings.watch(raw)
    raw.ready = (mayDelayCommit, applyBytes) => {
      const result = ready(delaysCommits && mayDelayCommit, applyBytes)
      this.#onReady(raw, owner, result)
      this.promises.onReady(raw, owner.name, result)
      reads.onReady(owner.name, result)
      this.moments.onReady(raw, result)
      if (raw.committed < commit) {
        this.#report(
          'commit-went-back',
          `${owner.name} went back from commit ${commit} to ${raw.committed}`,
        )
      }
      commit = raw.committed
      sightings.onReady(result)
      return result
    }
  }

  #onReady(raw: RawNode, owner: Owner, ready: Ready): void {
    const { id, term } = raw
    const promised = this.#promised.get(id) ?? 0
    if (term < promised) {
      this.#report(
        'term-went-back',
        `${owner.name} is in term ${term}, after it acted in ${promised}`,
      )
    }
    for (const message of ready.messages) this.#onMessage(id, message, owner)
    const role = ready.softState?.role
    if (role === 'leader') this.#onLeader(raw, owner)
    if (role === 'candidate') this.#onCandidate(id, term)
    for (const entry of ready.append?.entries ?? []) this.#onAppended(raw, entry, owner)
    for (const entry of ready.committedEntries) this.#onCommitted(entry, owner, term)
  }

  #onMessage(id: MemberId, message: Message, owner: Owner): void {
    const { type, term, to } = message
    const isVote = type === 'MsgVoteResp' && !message.reject
    const isPromise = isVote || type === 'MsgApp' || (type === 'MsgAppResp' && !message.reject)
    if (!isPromise) return
    this.#promised.set(id, Math.max(this.#promised.get(id) ?? 0, term))
    if (isVote) this.#onVote(id, term, to, owner)
  }

  #onVote(id: MemberId, term: number, candidate: MemberId, owner: Owner): void {
    const vote = `${id}/${term}`
    const other = this.#votes.get(vote) ?? candidate
    this.#votes.set(vote, candidate)
    if (other === candidate) return
    this.#report('voted-twice', `${owner.name} voted for ${other} and ${candidate} in term ${term}`)
  }

  #onCandidate(id: MemberId, term: number): void {
    const known = this.#candidates.get(term) ?? new Set()
    known.add(id)
    this.#candidates.set(term, known)
    if (known.size === 2) this.#census.count('two candidates in one term')
  }

  #onLeader(raw: RawNode, owner: Owner): void {
    const { id, term } = raw
    this.#onVote(id, term, id, owner)
    const other = this.#leaders.get(term)
    if (other === undefined) {
      this.#leaders.set(term, id)
      if (this.#leaders.size > 1) this.#census.count('leader change')
      if (this.#isSnapshotUnderWay()) {
        this.#census.count('leader change with a snapshot in flight')
      }
    } else if (other !== id) {
      this.#report('two-leaders', `${owner.name} and ${other} both lead in term ${term}`)
    }
    // Leader completeness (Raft §5.4.3). Late votes can elect a leader for a long-gone term.
    const earlier = [...this.#committedIn].filter(([committedIn]) => committedIn < term)
    const index = Math.max(0, ...earlier.map(([, upTo]) => upTo))
    const committed = this.#committed.get(index)
    const { lastIndex, voters } = raw.status()
    if (!voters.includes(id)) {
      this.#report('leader-without-vote', `${owner.name} leads in term ${term} but is not a voter`)
    }
    this.#electedBy(voters, raw, owner)
    const isMissing = lastIndex < index
    // An entry that has left its memory was applied, and compared then.
    const found = raw.entry(index)?.term ?? committed?.term
    if (committed === undefined || (!isMissing && found === committed.term)) return
    this.#report(
      'leader-incomplete',
      `${owner.name} leads in term ${term} without entry ${index} of term ${committed.term}, which ${committed.by} saw committed`,
    )
  }

  /** A majority must really have voted for the leader, whatever it counted. */
  #electedBy(voters: readonly MemberId[], { id, term }: RawNode, owner: Owner): void {
    const votes = voters.filter((one) => one === id || this.#votes.get(`${one}/${term}`) === id)
    if (voters.length === 0 || votes.length > voters.length / 2) return
    this.#report(
      'leader-by-minority',
      `${owner.name} leads in term ${term} with ${votes.length} of ${voters.length} votes`,
    )
  }

  #onAppended(raw: RawNode, entry: Entry, owner: Owner): void {
    const name = `${entry.index}/${entry.term}`
    if (entry.type === 'EntryConfChange') this.#onConfChange(raw, entry, owner)
    this.#follows(name, raw.entry(entry.index - 1)?.term, owner)
    if (entry.term === FOUNDING_TERM) return
    this.#same(
      this.#entries,
      name,
      entry,
      owner,
      'log-mismatch',
      `entry ${entry.index} of term ${entry.term}`,
    )
  }

  /** Log matching (Raft §5.3): every log with this entry has the same entry before it. */
  #follows(name: string, before: number | undefined, owner: Owner): void {
    if (before === undefined) return
    const known = this.#before.get(name)
    if (known === undefined) this.#before.set(name, before)
    else if (known !== before) {
      this.#report(
        'log-mismatch',
        `at ${owner.name} entry ${name} follows one of term ${before}, elsewhere one of term ${known}`,
      )
    }
  }

  /** A leader changes membership one step at a time, and only after a commit in its own term. */
  #onConfChange(raw: RawNode, entry: Entry, owner: Owner): void {
    const { role, term, applied, commit } = raw.status()
    if (role !== 'leader' || entry.term !== term) return
    for (let index = applied + 1; index < entry.index; index++) {
      if (raw.entry(index)?.type !== 'EntryConfChange') continue
      this.#report(
        'two-conf-changes',
        `${owner.name} appends membership change ${entry.index} while ${index} is not applied`,
      )
    }
    const committed = raw.entry(commit)?.term
    if (committed === undefined || committed === term) return
    this.#report(
      'conf-change-too-early',
      `${owner.name} appends membership change ${entry.index} before it has committed in term ${term}`,
    )
  }

  #onCommitted(entry: Entry, owner: Owner, term: number): void {
    this.#same(
      this.#committed,
      entry.index,
      entry,
      owner,
      'committed-differs',
      `committed entry ${entry.index}`,
    )
    if (!this.committedEntries.has(entry.index)) this.committedEntries.set(entry.index, entry)
    this.#committedIndex = Math.max(this.#committedIndex, entry.index)
    this.#committedIn.set(term, Math.max(this.#committedIn.get(term) ?? 0, entry.index))
  }

  #same<Key>(
    known: Map<Key, Fingerprint>,
    key: Key,
    { term, data, type }: Entry,
    owner: Owner,
    kind: string,
    what: string,
  ): void {
    const hash = crc32c(data, type === 'EntryNormal' ? 0 : 1)
    const other = known.get(key)
    if (other === undefined) known.set(key, { term, hash, by: owner.name })
    else if (other.term !== term || other.hash !== hash) {
      this.#report(
        kind,
        `${what} differs between ${owner.name} (term ${term}) and ${other.by} (term ${other.term})`,
      )
    }
  }

  onState(owner: Owner, { index, term, hash }: StatePoint): void {
    // A standby shares the revisions of its source, but not its log.
    if (index === 0 || owner.number === SOURCE.number) return
    const known = this.#states.get(index)
    if (known === undefined) this.#states.set(index, { term, hash, by: owner.name })
    else if (known.hash !== hash || known.term !== term) {
      this.#report(
        'state-hash-differs',
        `the state of ${owner.name} at index ${index} differs from that of ${known.by}`,
      )
    }
  }

  onCommit(owner: Owner, { revision, changes }: Commit): void {
    if (changes.length === 0) return
    let hash = changes.length
    for (const { record } of changes) hash = crc32c(record, hash)
    const known = this.#revisions.get(revision)
    if (known === undefined) this.#revisions.set(revision, { hash, by: owner.name })
    else if (known.hash !== hash) {
      this.#report(
        'revision-differs',
        `${owner.name} made different changes at revision ${revision} than ${known.by}`,
      )
    }
    this.#log(owner.name.replace(/#.*/, ''), revision, changes)
    this.#world.note(revision)
    this.#world.note(hash)
  }

  onSwept(): void {
    this.#census.count('keys deleted in a sweep')
  }

  #log(member: string, revision: number, changes: Commit['changes']): void {
    const logs = this.#logs.get(member) ?? []
    this.#logs.set(member, logs)
    let log = logs.at(-1)
    const last = log?.changes.at(-1)?.revision
    // The revision is being replayed after a crash, and was compared above.
    if (last !== undefined && revision <= last) return
    if (log === undefined || last === undefined || revision > last + 1) {
      log = { member, changes: [] }
      logs.push(log)
    }
    log.changes.push({ revision, events: changes.map(eventOf) })
  }
}

export function eventOf({ type, record }: Commit['changes'][number]): KvEvent {
  const { key, value, createRevision, modRevision, version, lease } = decodeKeyValue(record)
  if (type === 'delete') {
    return { type, kv: { key, value: '', createRevision: 0, modRevision, version: 0 } }
  }
  const text = Buffer.from(value).toString('latin1')
  const kv = { key, value: text, createRevision, modRevision, version }
  return { type, kv: lease === 0n ? kv : { ...kv, lease } }
}

/** Hooks every member's state hash to observe its input. Returns a function that undoes this. */
export function observeStateHashes(world: World, invariants: () => Invariants): () => void {
  const { endEntry, reset, beginCommit, addChanges } = StateHash.prototype
  /** The partial transaction that each hash is consuming. */
  const begun = new WeakMap<StateHash, { revision: number; count: number; changes: Change[] }>()
  StateHash.prototype.endEntry = function (this: StateHash, ...args): void {
    endEntry.apply(this, args)
    invariants().onState(world.current, this.newest)
  }
  StateHash.prototype.reset = function (this: StateHash, ...args): void {
    reset.apply(this, args)
    invariants().onState(world.current, this.newest)
  }
  StateHash.prototype.beginCommit = function (this: StateHash, revision, count): void {
    beginCommit.call(this, revision, count)
    begun.set(this, { revision, count, changes: [] })
  }
  StateHash.prototype.addChanges = function (this: StateHash, changes): void {
    addChanges.call(this, changes)
    const commit = begun.get(this)
    commit?.changes.push(...changes)
    if (commit?.changes.length !== commit?.count) return
    begun.delete(this)
    if (commit !== undefined) invariants().onCommit(world.current, commit)
  }
  const { onSwept } = HashQueue.prototype
  HashQueue.prototype.onSwept = function (this: HashQueue, ...args): void {
    onSwept.apply(this, args)
    invariants().onSwept()
  }
  return () => {
    Object.assign(HashQueue.prototype, { onSwept })
    Object.assign(StateHash.prototype, { endEntry, reset, beginCommit, addChanges })
  }
}
