/**
 * One member's Raft state: term, vote, role, log and outgoing messages. The handlers of each role
 * work on it, and `Raft` adds the rules that drive them.
 *
 * It does no I/O. Outgoing messages collect in two lists. `messages` can be sent at once.
 * `messagesAfterAppend` make a promise (a vote, an accepted entry), so RawNode releases them only
 * when the term, vote and entries that they refer to are durable.
 */

import { assert } from '../base/assert.ts'
import type { Logger, Random } from '../base/ports.ts'
import { RaftLog } from './raft-log.ts'
import { ForwardedReads, ReadOnly } from './read-only.ts'
import { Tracker } from './tracker.ts'
import {
  type HardState,
  type LogFetch,
  type MemberId,
  type Message,
  type MsgVote,
  type MessageType,
  type MsgProp,
  NO_MEMBER,
  type ProposedEntry,
  type RaftConfig,
  type ReadState,
  type Role,
  type SnapshotMetadata,
} from './types.ts'

export type HandlerTable = {
  readonly [T in MessageType]: (raft: RaftState, message: Extract<Message, { type: T }>) => void
}

/** The MsgProp of this turn, in `messages`, while more entries may join it. */
export interface OpenProposal {
  readonly forwardId: number
  readonly entries: ProposedEntry[]
  bytes: number
}

export interface SnapshotOffer {
  readonly snapshot: SnapshotMetadata
  /** Ready.snapshot carried it. */
  handedOut: boolean
}

function checkConfig(config: RaftConfig): void {
  assert(config.id !== NO_MEMBER, 'a member needs an id')
  assert(config.heartbeatTicks > 0, 'heartbeatTicks must be positive')
  assert(config.electionTicks > config.heartbeatTicks, 'electionTicks must exceed heartbeatTicks')
  assert(config.maxInflightMessages > 0, 'maxInflightMessages must be positive')
  assert(config.maxInflightBytes > 0, 'maxInflightBytes must be positive')
}

export abstract class RaftState {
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
  fetches: LogFetch[] = []
  openProposal: OpenProposal | undefined
  /** The snapshot that this member has accepted but not installed yet. */
  offer: SnapshotOffer | undefined

  /** The index that this follower has last acknowledged in this term. */
  acceptedIndex = 0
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
  /**
   * The latest pre-vote that was ignored because of leader stickiness. A tick drops it if the
   * leader was heard.
   */
  unansweredPreVote: MsgVote | undefined
  /**
   * The leader has asked for an election that has to wait for a membership change to be applied.
   */
  campaignDue = false

  /** After resigning, this member starts no election of its own before this tick. */
  abstainsUntil = 0

  /** Ticks since this member started. */
  ticks = 0
  protected electionElapsed = 0
  protected heartbeatElapsed = 0
  protected electionTimeout = 0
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

  abstract step(message: Message): void
  /** Starts an election, if it may. `transfer`: because the leader asked for it. */
  abstract campaign(transfer: boolean): void
  abstract becomeFollower(term: number, leader: MemberId): void
  /** Keeps the term and the vote. */
  abstract becomePreCandidate(): void
  abstract becomeCandidate(): void
  abstract becomeLeader(): void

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
    this.acceptedIndex = index
    const nothing = { reject: false, rejectHint: 0, logTerm: 0 }
    this.send({ type: 'MsgAppResp', from: id, to, term, index, ...nothing })
  }

  protected reset(term: number): void {
    assert(term >= this.term, 'terms never go down')
    if (term > this.term) this.vote = NO_MEMBER
    this.term = term
    this.leader = NO_MEMBER
    this.electionElapsed = 0
    this.heartbeatElapsed = 0
    const { electionTicks } = this.config
    this.electionTimeout = electionTicks + this.#random.below(electionTicks)
    this.acceptedIndex = 0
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
    this.electionElapsed = 0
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
}
