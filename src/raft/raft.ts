/**
 * One member's Raft state: term, vote, role, and the rules that hold in every role. The message
 * handlers of each role are in step-leader, step-follower and step-candidate.
 *
 * This class does no I/O. Outgoing messages collect in two lists. `messages` can be sent at once.
 * `messagesAfterAppend` make a promise (a vote, an accepted entry), so RawNode releases them only
 * when the term, vote and entries that they refer to are durable.
 */

import { assert } from '../base/assert.ts'
import type { Logger, Random } from '../base/ports.ts'
import { isWellFormed } from './message-check.ts'
import { onProposal, refuseEarlyProposals, type OpenProposal } from './proposals.ts'
import { RaftLog } from './raft-log.ts'
import { ForwardedReads, ReadOnly } from './read-only.ts'
import type { SnapshotOffer } from './snapshots.ts'
import { campaign, candidateHandlers, preCandidateHandlers } from './step-candidate.ts'
import { followerHandlers, forwardReads } from './step-follower.ts'
import {
  broadcastAppend,
  broadcastHeartbeat,
  completeReads,
  leaderHandlers,
  maybeCommit,
  startReads,
} from './step-leader.ts'
import { Tracker } from './tracker.ts'
import { abortTransfer, tickTransfer } from './transfer.ts'
import {
  NO_MEMBER,
  type ConfChange,
  type ConfState,
  type HardState,
  type MemberId,
  type Message,
  type MessageType,
  type MsgProp,
  type RaftConfig,
  type ReadState,
  type Role,
} from './types.ts'
import { answerVote } from './votes.ts'

export type HandlerTable = {
  readonly [T in MessageType]: (raft: Raft, message: Extract<Message, { type: T }>) => void
}

const HANDLERS: Readonly<Record<Role, HandlerTable>> = {
  follower: followerHandlers,
  'pre-candidate': preCandidateHandlers,
  candidate: candidateHandlers,
  leader: leaderHandlers,
}

/** Messages that mean the same in any term. */
const TERMLESS: ReadonlySet<MessageType> = new Set(['MsgProp', 'MsgPropRefused', 'MsgReadIndex'])

/** Messages that only the leader of their term sends. */
const FROM_LEADER: ReadonlySet<MessageType> = new Set([
  'MsgApp',
  'MsgHeartbeat',
  'MsgSnap',
  'MsgTimeoutNow',
])

function checkConfig(config: RaftConfig): void {
  assert(config.id !== NO_MEMBER, 'a member needs an id')
  assert(config.heartbeatTicks > 0, 'heartbeatTicks must be positive')
  assert(config.electionTicks > config.heartbeatTicks, 'electionTicks must exceed heartbeatTicks')
  assert(config.maxInflightMessages > 0, 'maxInflightMessages must be positive')
  assert(config.maxInflightBytes > 0, 'maxInflightBytes must be positive')
}

export class Raft {
  readonly id: MemberId
  readonly config: RaftConfig
  readonly logger: Logger
  readonly log: RaftLog
  readonly tracker: Tracker
  readonly readOnly = new ReadOnly()
  readonly forwardedReads: ForwardedReads

  term: number
  vote: MemberId
  role: Role = 'follower'
  leader: MemberId = NO_MEMBER

  /** Sent at once, in this order. */
  messages: Message[] = []
  /** Sent once everything that is unstable now is durable. Some are addressed to this member. */
  messagesAfterAppend: Message[] = []
  readStates: ReadState[] = []
  /** Forward ids of the proposals that the leader refused. */
  refusedProposals: number[] = []
  /** Members that need a snapshot; the next Ready lists those that still do. */
  snapshotsToSend: MemberId[] = []
  openProposal: OpenProposal | undefined
  /** The snapshot that this member has accepted but not installed yet. */
  offer: SnapshotOffer | undefined

  /** The leader has entries, a commit index or a probe to send. */
  appendsDue = false
  /** The leader has delayed sending its commit index to some follower. */
  hasDelayedCommit = false
  /** A leader accepts a membership change only when its applied index is not below this. */
  pendingConfIndex = 0
  /** Invariant: on a leader, the payload of all entries beyond the commit index. */
  uncommittedBytes = 0
  /** The target of a leadership transfer. The leader appends no proposals while it is set. */
  leadTransferee: MemberId = NO_MEMBER
  /**
   * The transfer target, once this member has told it to campaign or voted for it. Proposals go
   * there until a leader is known.
   */
  successor: MemberId = NO_MEMBER
  /** Proposals from members that expect this one to be the next leader. */
  earlyProposals: MsgProp[] = []
  /**
   * Any voter that catches up first may replace `leadTransferee`, until one is told to campaign.
   */
  transferToAnyVoter = false
  /** Ticks since the leadership transfer began. */
  transferTicks = 0
  /** Ticks until this member campaigns to replace a leader whose process has exited. */
  ticksToCampaign = Infinity
  /** The latest pre-vote of this tick that was ignored because of leader stickiness. */
  unansweredPreVote: Message | undefined
  /** The leader has asked for an election that has to wait for a membership change to be applied. */
  campaignDue = false

  #ticks = 0
  #electionElapsed = 0
  #heartbeatElapsed = 0
  #electionTimeout = 0
  #heardFromPeer = false
  /** Whether early proposals were already waiting at the previous tick. */
  #hadEarlyProposals = false
  #forwardId: number
  readonly #random: Random

  constructor(config: RaftConfig) {
    checkConfig(config)
    const { initial } = config
    this.id = config.id
    this.config = config
    this.logger = config.logger
    this.#random = config.random
    this.log = new RaftLog(initial)
    this.term = initial.hardState.term
    this.vote = initial.hardState.vote
    assert(this.term >= this.log.lastTerm, 'the stored term is older than the log')
    this.tracker = new Tracker(initial.confState, this.log.lastIndex + 1, {
      messages: config.maxInflightMessages,
      bytes: config.maxInflightBytes,
    })
    // Starts at a random number, so that a late refusal meant for an earlier process of this member
    // cannot make this one retry an accepted proposal.
    this.#forwardId = this.#random.below(2 ** 32) * 2 ** 20
    this.forwardedReads = new ForwardedReads(this.#random.below(2 ** 32).toString(16))
    this.becomeFollower(this.term, NO_MEMBER)
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed }
  }

  /** Only a voter with no pending snapshot may start an election. */
  get promotable(): boolean {
    return this.tracker.isVoter(this.id) && this.offer === undefined
  }

  nextForwardId(): number {
    this.#forwardId++
    return this.#forwardId
  }

  tick(): void {
    this.#ticks++
    this.#electionElapsed++
    if (this.role === 'leader') {
      this.#tickLeader()
      return
    }
    // Early proposals get one full tick: a successful election takes less than that.
    if (this.#hadEarlyProposals) refuseEarlyProposals(this)
    this.#hadEarlyProposals = this.earlyProposals.length > 0
    this.forwardedReads.expire(this.#ticks - this.config.electionTicks)
    this.unansweredPreVote = undefined
    this.ticksToCampaign--
    const isDue = this.#electionElapsed >= this.#electionTimeout || this.ticksToCampaign <= 0
    if (this.promotable && isDue) {
      this.#electionElapsed = 0
      this.ticksToCampaign = Infinity
      this.campaign(false)
    }
  }

  /** Starts an election, if it may. `transfer`: because the leader asked for it. */
  campaign(transfer: boolean): void {
    campaign(this, transfer)
  }

  /**
   * Stops one tick before an election, and does nothing once another member has been heard from.
   */
  advanceTicks(count: number): void {
    if (this.#heardFromPeer || this.role !== 'follower') return
    const latest = Math.max(this.#electionElapsed, this.#electionTimeout - 1)
    this.#electionElapsed = Math.min(this.#electionElapsed + count, latest)
  }

  #tickLeader(): void {
    if (this.#electionElapsed >= this.config.electionTicks) {
      this.#electionElapsed = 0
      if (this.config.checkQuorum && !this.tracker.takeQuorumActive(this.id)) {
        this.logger.warn('stepped down: the quorum is not active', { term: this.term })
        this.becomeFollower(this.term, NO_MEMBER)
        return
      }
    }
    tickTransfer(this)
    this.#heartbeatElapsed++
    if (this.#heartbeatElapsed >= this.config.heartbeatTicks) {
      this.#heartbeatElapsed = 0
      broadcastHeartbeat(this)
    }
  }

  /** The rules for terms (Raft §5.1), once for all messages, then the role's handler. */
  step(message: Message): void {
    if (message.to !== this.id) {
      this.logger.warn('ignored a message for another member', { to: message.to })
      return
    }
    if (!isWellFormed(message)) {
      this.logger.error('ignored a malformed message', { from: message.from, type: message.type })
      return
    }
    this.#heardFromPeer ||= message.from !== this.id
    if (!TERMLESS.has(message.type)) {
      if (message.term < this.term) {
        this.#onLowerTerm(message)
        return
      }
      if (message.term > this.term && !this.#onHigherTerm(message)) return
    }
    const handler = HANDLERS[this.role][message.type] as (raft: Raft, message: Message) => void
    handler(this, message)
  }

  /** Returns whether the message is to be handled. */
  #onHigherTerm(message: Message): boolean {
    const { type, term } = message
    if (type === 'MsgVote' || type === 'MsgPreVote') {
      // Leader stickiness (thesis §4.2.3): while it hears its leader, a member votes only in a
      // transfer.
      if (!message.transfer && this.#hearsLeader()) {
        if (type === 'MsgPreVote') this.unansweredPreVote = message
        return false
      }
    }
    // A pre-vote names a term that its sender has not entered, so nobody adopts that term.
    if (type === 'MsgPreVote' || (type === 'MsgPreVoteResp' && !message.reject)) return true
    this.becomeFollower(term, FROM_LEADER.has(type) ? message.from : NO_MEMBER)
    return true
  }

  #hearsLeader(): boolean {
    return (
      this.config.checkQuorum &&
      this.leader !== NO_MEMBER &&
      this.#electionElapsed < this.config.electionTicks
    )
  }

  /**
   * Ignores most messages of older terms. But with stickiness or pre-votes, a member in a higher
   * term can neither depose the leader nor follow it, so it responds with its term, which makes the
   * leader step down. A pre-candidate of a lower term gets such a response too.
   */
  #onLowerTerm(message: Message): void {
    const { type, from } = message
    const { preVote, checkQuorum } = this.config
    if ((type === 'MsgApp' || type === 'MsgHeartbeat') && (preVote || checkQuorum)) {
      this.accept(from, 0)
    } else if (type === 'MsgPreVote') {
      answerVote(this, message, false)
    }
  }

  /**
   * Queues a message, after the next write if it makes a promise. A candidate requests votes while
   * its own vote is being written, but its log must be durable first. Otherwise it could lose both
   * its term and the end of its log in a crash, and then win that term with votes given to the
   * longer log.
   */
  send(message: Message): void {
    switch (message.type) {
      case 'MsgVote':
        if (this.log.hasUnstable()) this.messagesAfterAppend.push(message)
        else this.messages.push(message)
        return
      case 'MsgAppResp':
      case 'MsgVoteResp':
      case 'MsgPreVoteResp':
        this.messagesAfterAppend.push(message)
        return
      default:
        this.messages.push(message)
    }
  }

  /** Tells a leader that the log matches its own up to `index`. */
  accept(to: MemberId, index: number): void {
    const { id, term } = this
    const nothing = { reject: false, rejectHint: 0, logTerm: 0 }
    this.send({ type: 'MsgAppResp', from: id, to, term, index, ...nothing })
  }

  becomeFollower(term: number, leader: MemberId): void {
    this.#reset(term)
    this.role = 'follower'
    this.leader = leader
    refuseEarlyProposals(this)
  }

  /** Keeps the term and the vote. */
  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader never becomes a pre-candidate')
    this.#reset(this.term)
    this.role = 'pre-candidate'
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader never becomes a candidate')
    assert(Number.isSafeInteger(this.term + 1), 'terms are used up')
    this.#reset(this.term + 1)
    this.role = 'candidate'
    this.vote = this.id
  }

  /** Begins the term with an empty entry, the only way to learn what is committed (thesis §6.4). */
  becomeLeader(): void {
    assert(this.role === 'candidate', 'only a candidate becomes leader')
    this.#reset(this.term)
    this.role = 'leader'
    this.leader = this.id
    this.tracker.progress(this.id)?.becomeReplicate()
    const { log } = this
    this.uncommittedBytes = log.payloadBytes(log.committed + 1, log.lastIndex)
    // The log may hold an earlier leader's membership change, so a new one is safe only after an
    // entry of this term has committed (Ongaro, raft-dev, 2015).
    this.pendingConfIndex = log.append(this.term, 'EntryNormal', new Uint8Array(0))
    this.appendsDue = true
    for (const message of this.earlyProposals.splice(0)) onProposal(this, message)
    this.logger.info('became leader', { term: this.term })
  }

  #reset(term: number): void {
    assert(term >= this.term, 'terms never go down')
    if (term > this.term) this.vote = NO_MEMBER
    this.term = term
    this.leader = NO_MEMBER
    this.#electionElapsed = 0
    this.#heartbeatElapsed = 0
    const { electionTicks } = this.config
    this.#electionTimeout = electionTicks + this.#random.below(electionTicks)
    this.appendsDue = false
    this.hasDelayedCommit = false
    this.pendingConfIndex = 0
    this.uncommittedBytes = 0
    this.leadTransferee = NO_MEMBER
    this.successor = NO_MEMBER
    this.campaignDue = false
    this.ticksToCampaign = Infinity
    this.unansweredPreVote = undefined
    this.readOnly.reset()
    this.forwardedReads.reset()
    this.tracker.resetVotes()
    this.openProposal = undefined
    const next = this.log.lastIndex + 1
    this.tracker.eachPeer(this.id, (_id, progress) => progress.reset(0, next))
    this.tracker.progress(this.id)?.reset(this.log.durable, next)
  }

  /** Records a message from the leader of this term. */
  heardLeader(leader: MemberId): void {
    this.restartElectionTimer()
    this.ticksToCampaign = Infinity
    this.successor = NO_MEMBER
    this.leader = leader
  }

  restartElectionTimer(): void {
    this.#electionElapsed = 0
  }

  get ticks(): number {
    return this.#ticks
  }

  /** Acknowledges the leader's own log up to log.durable. */
  onDurable(): void {
    if (this.role !== 'leader') return
    if (this.tracker.progress(this.id)?.maybeUpdate(this.log.durable)) maybeCommit(this)
  }

  commitTo(index: number): void {
    const { log } = this
    const before = log.committed
    if (index <= before) return
    log.commitTo(index)
    if (this.role !== 'leader') return
    this.uncommittedBytes -= log.payloadBytes(before + 1, index)
    const exact = this.uncommittedBytes === 0 || index < log.lastIndex
    assert(exact && this.uncommittedBytes >= 0, 'uncommitted bytes are miscounted')
  }

  /** Whether an entry of the current term is committed, so that the commit index is up to date. */
  get committedInTerm(): boolean {
    return this.log.term(this.log.committed) === this.term
  }

  /** Records that follower `id` has a client waiting for the commit of `index`. */
  awaitCommit(id: MemberId, index: number): void {
    const progress = this.tracker.progress(id)
    if (progress === undefined) return
    progress.awaitedCommit = Math.max(progress.awaitedCommit, index)
    this.appendsDue = true
  }

  applyConfChange(change: ConfChange): ConfState {
    this.tracker.apply(change, this.log.lastIndex + 1)
    if (this.role === 'leader') this.#onNewConfiguration()
    return this.tracker.confState
  }

  #onNewConfiguration(): void {
    const { leadTransferee } = this
    if (leadTransferee !== NO_MEMBER && !this.tracker.isVoter(leadTransferee)) {
      abortTransfer(this, 'the target is no longer a voter')
    }
    this.appendsDue = true
    maybeCommit(this)
    completeReads(this)
  }

  /** Turns the work queued since the last Ready into messages: one MsgApp for many proposals. */
  flush(mayDelayCommit: boolean): void {
    if (this.role === 'leader') {
      startReads(this)
      broadcastAppend(this, mayDelayCommit)
    } else {
      forwardReads(this)
    }
    this.openProposal = undefined
  }
}
