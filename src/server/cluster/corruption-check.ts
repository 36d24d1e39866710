/**
 * Members that have applied the same entries must have the same state. Once a second, the leader
 * compares its state hash with the others', and raises the CORRUPT alarm for a member that differs.
 *
 *     leader                                    follower
 *     newest point (index, term, hash) ──ask──► behind? wait until the index is applied
 *     compare, find mismatches    ◄──verdict─── equal | differs, with its own hash | unknown
 *
 * Applied entries are committed and never change, so a single mismatch is proof, however late the
 * response. 'unknown' proves nothing: the leader retries, and logs a warning if it persists.
 */

import { assert } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import type { MemberId } from '../../raft/types.ts'
import type { StateHash, StatePoint } from '../apply/state-hash.ts'
import { inBackground } from '../job.ts'

/** A member's response to a hash comparison. */
export type HashVerdict =
  | { readonly verdict: 'equal' }
  /** It applied the same entry but has a different hash. */
  | { readonly verdict: 'differs'; readonly hash: number }
  /** The index is out of reach, the entry has another term, or the member did not respond. */
  | { readonly verdict: 'unknown' }

export interface CorruptionCheckPorts {
  readonly memberId: MemberId
  readonly logger: Logger
  readonly isLeader: () => boolean
  /** All other members, including learners. */
  readonly otherMembers: () => readonly MemberId[]
  /** Resolves in bounded time and never rejects: an error is 'unknown'. */
  readonly ask: (peer: MemberId, point: StatePoint) => Promise<HashVerdict>
  /** Whether the applied state has a CORRUPT alarm for the given member. */
  readonly isAlarmed: (id: MemberId) => boolean
  /** Proposes the alarm. Resolves with whether it was applied; never rejects. */
  readonly raiseAlarm: (id: MemberId) => Promise<boolean>
}

export interface CorruptionCheckOptions {
  readonly intervalMs: number
  /** How long a request may wait for its index to be applied. */
  readonly waitMs: number
}

export const DEFAULT_OPTIONS: CorruptionCheckOptions = { intervalMs: 1000, waitMs: 3000 }

/** A leader sends one request at a time, so legitimate traffic stays far below this. */
const WAITERS_MAX = 64
/** Consecutive rounds without a verdict from a member before a warning is logged. */
const SILENT_ROUNDS_MAX = 12

interface Waiter {
  readonly point: StatePoint
  readonly deadlineMs: number
  readonly answer: (answer: HashVerdict) => void
}

const UNKNOWN: HashVerdict = { verdict: 'unknown' }
const EQUAL: HashVerdict = { verdict: 'equal' }

export class CorruptionCheck {
  readonly #hash: StateHash
  readonly #ports: CorruptionCheckPorts
  readonly #options: CorruptionCheckOptions
  readonly #raising = new Set<MemberId>()
  /** Consecutive 'unknown' verdicts, per member. */
  readonly #silentRounds = new Map<MemberId, number>()
  #waiters: Waiter[] = []
  #nowMs = 0
  #nextRoundMs: number | undefined
  #isAsking = false
  /** The last index at which all members agreed; -1 until they first do. */
  #agreedIndex = -1
  #stopped = false

  constructor(
    hash: StateHash,
    ports: CorruptionCheckPorts,
    options: CorruptionCheckOptions = DEFAULT_OPTIONS,
  ) {
    this.#hash = hash
    this.#ports = ports
    this.#options = options
  }

  /** Runs on every heartbeat, which must be several times per interval. */
  tick(nowMs: number): void {
    if (this.#stopped) return
    this.#nowMs = nowMs
    this.#expireWaits()
    this.#nextRoundMs ??= nowMs + this.#options.intervalMs
    if (nowMs < this.#nextRoundMs) return
    this.#nextRoundMs = nowMs + this.#options.intervalMs
    inBackground('the corruption check', this.#round())
  }

  /** Called after entries were applied or a snapshot was installed. */
  onApplied(): void {
    if (this.#waiters.length === 0) return
    const waiters = this.#waiters
    this.#waiters = waiters.filter(({ point }) => point.index > this.#hash.index)
    for (const { point, answer } of waiters) {
      if (point.index <= this.#hash.index) answer(this.#judge(point))
    }
  }

  /** Handles another member's request to compare hashes at `point`. */
  onAsk(point: StatePoint): Promise<HashVerdict> {
    if (point.index <= this.#hash.index) return Promise.resolve(this.#judge(point))
    if (this.#stopped || this.#waiters.length >= WAITERS_MAX) return Promise.resolve(UNKNOWN)
    const deadlineMs = this.#nowMs + this.#options.waitMs
    return new Promise((answer) => this.#waiters.push({ point, deadlineMs, answer }))
  }

  /** Stops checking, and responds 'unknown' to pending requests. */
  stop(): void {
    this.#stopped = true
    for (const { answer } of this.#waiters.splice(0)) answer(UNKNOWN)
  }

  /**
   * Different terms mean different entries, so the verdict is 'unknown'. If both members really
   * applied them, their hashes also differ at later indexes, where the terms match again.
   */
  #judge(asked: StatePoint): HashVerdict {
    const own = this.#hash.at(asked.index)
    if (own === undefined || own.term !== asked.term) return UNKNOWN
    return own.hash === asked.hash ? EQUAL : { verdict: 'differs', hash: own.hash }
  }

  #expireWaits(): void {
    if (this.#waiters.length === 0) return
    const waiters = this.#waiters
    this.#waiters = waiters.filter(({ deadlineMs }) => deadlineMs > this.#nowMs)
    for (const { deadlineMs, answer } of waiters) if (deadlineMs <= this.#nowMs) answer(UNKNOWN)
  }

  async #round(): Promise<void> {
    const { isLeader, otherMembers, ask } = this.#ports
    if (!isLeader()) {
      this.#silentRounds.clear()
      return
    }
    const point = this.#hash.newest
    if (this.#isAsking || point.index === this.#agreedIndex) return
    const peers = otherMembers()
    this.#isAsking = true
    const answers = await Promise.all(peers.map((peer) => ask(peer, point)))
    this.#isAsking = false
    if (this.#stopped || !isLeader()) return
    const byPeer = new Map(peers.map((peer, i) => [peer, answers[i] ?? UNKNOWN]))
    if (answers.every(({ verdict }) => verdict === 'equal')) this.#agreedIndex = point.index
    this.#countSilent(byPeer)
    this.#raiseAlarms(point, byPeer)
  }

  #raiseAlarms(point: StatePoint, answers: ReadonlyMap<MemberId, HashVerdict>): void {
    const { memberId } = this.#ports
    for (const { id, hash, expectedHash } of findCorruptMembers(memberId, point.hash, answers)) {
      if (this.#raising.has(id)) continue
      const isKnown = this.#ports.isAlarmed(id)
      // Every round repeats the alarm, because a member with another log may have missed it.
      inBackground('the corruption check', this.#raise(id))
      if (isKnown) continue
      this.#ports.logger.error('found a corrupt member: its state differs at the same index', {
        'corrupt-member-id': id,
        index: point.index,
        term: point.term,
        'corrupt-hash': hash,
        hash: expectedHash,
      })
    }
  }

  /** If this fails, a later round tries again. */
  async #raise(id: MemberId): Promise<void> {
    this.#raising.add(id)
    const raised = await this.#ports.raiseAlarm(id)
    this.#raising.delete(id)
    if (!raised) {
      this.#ports.logger.warn('failed to raise the alarm for a corrupt member', {
        'corrupt-member-id': id,
      })
    }
  }

  #countSilent(answers: ReadonlyMap<MemberId, HashVerdict>): void {
    for (const id of this.#silentRounds.keys()) if (!answers.has(id)) this.#silentRounds.delete(id)
    for (const [id, { verdict }] of answers) {
      const rounds = verdict === 'unknown' ? (this.#silentRounds.get(id) ?? 0) + 1 : 0
      this.#silentRounds.set(id, rounds)
      if (rounds !== SILENT_ROUNDS_MAX) continue
      this.#ports.logger.warn('cannot compare state with a member: no recent response', {
        'remote-peer-id': id,
        rounds,
      })
    }
  }
}

export interface CorruptMember {
  readonly id: MemberId
  readonly hash: number
  /** The hash that is considered correct. */
  readonly expectedHash: number
}

/**
 * Returns the corrupt members. If a majority of all members agree, everyone who differs from them
 * is corrupt, even the leader. Otherwise the leader is trusted.
 */
export function findCorruptMembers(
  leader: MemberId,
  leaderHash: number,
  answers: ReadonlyMap<MemberId, HashVerdict>,
): CorruptMember[] {
  assert(!answers.has(leader), 'the leader does not ask itself', { leader })
  const hashes = new Map<MemberId, number>([[leader, leaderHash]])
  for (const [id, answer] of answers) {
    if (answer.verdict === 'equal') hashes.set(id, leaderHash)
    else if (answer.verdict === 'differs') hashes.set(id, answer.hash)
  }
  const right = majorityHash([...hashes.values()], answers.size + 1) ?? leaderHash
  return [...hashes]
    .filter(([, hash]) => hash !== right)
    .map(([id, hash]) => ({ id, hash, expectedHash: right }))
}

function majorityHash(hashes: readonly number[], memberCount: number): number | undefined {
  return hashes.find((hash) => hashes.filter((one) => one === hash).length > memberCount / 2)
}
