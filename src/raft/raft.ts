/**
 * The rules of Raft that hold in every role: ticks, terms, and changes of role. The message
 * handlers of each role are in step-leader, step-follower and step-candidate.
 */

import { assert } from '../base/assert.ts'
import { answerIgnoredPreVote } from './lost-leader.ts'
import { isWellFormed } from './message-check.ts'
import { onProposal, refuseEarlyProposals } from './proposals.ts'
import { type HandlerTable, RaftState } from './raft-state.ts'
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
import { abortTransfer, tickTransfer } from './transfer.ts'
import {
  NO_MEMBER,
  type ConfChange,
  type ConfState,
  type MemberId,
  type Message,
  type MessageType,
  type RaftConfig,
  type Role,
} from './types.ts'
import { answerVote } from './votes.ts'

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

/** In election timeouts. It leaves the others time for a second round after a split vote. */
const ABSTENTION = 5
/**
 * In election timeouts. A forwarded read takes two round trips, each of which may take about one.
 */
const READ_LIFETIME = 5

export class Raft extends RaftState {
  #heardFromPeer = false
  /** Whether early proposals were already waiting at the previous tick. */
  #hadEarlyProposals = false

  constructor(config: RaftConfig) {
    super(config)
    this.becomeFollower(this.term, NO_MEMBER)
  }

  tick(): void {
    this.ticks++
    this.electionElapsed++
    if (this.role === 'leader') {
      this.#tickLeader()
      return
    }
    // Early proposals get one full tick: a successful election takes less than that.
    if (this.#hadEarlyProposals) refuseEarlyProposals(this)
    this.#hadEarlyProposals = this.earlyProposals.length > 0
    this.forwardedReads.expire(this.ticks - READ_LIFETIME * this.config.electionTicks)
    const hasJustHeardLeader = this.electionElapsed === 1
    if (hasJustHeardLeader) this.unansweredPreVote = undefined
    else if (!this.#hearsLeader()) this.#answerEarlyPreVote()
    this.ticksToCampaign--
    const isDue = this.electionElapsed >= this.electionTimeout || this.ticksToCampaign <= 0
    if (this.promotable && isDue) {
      this.electionElapsed = 0
      this.ticksToCampaign = Infinity
      this.campaign(false)
    }
  }

  /**
   * A busy member's ticks come late, and the asker would otherwise wait for another timeout. If the
   * asker can win, this member gives it time, because a campaign of its own would split the vote.
   */
  #answerEarlyPreVote(): void {
    const message = this.unansweredPreVote
    if (message === undefined) return
    if (this.log.isUpToDate(message.index, message.logTerm)) {
      const laterTimeout = this.electionElapsed + this.config.electionTicks / 2
      this.electionTimeout = Math.max(this.electionTimeout, laterTimeout)
    }
    answerIgnoredPreVote(this)
  }

  campaign(transfer: boolean): void {
    campaign(this, transfer)
  }

  /** Steps down, and lets the others campaign first: with the longest log it would win again. */
  resign(): void {
    if (this.role !== 'leader') return
    this.abstainsUntil = this.ticks + ABSTENTION * this.config.electionTicks
    this.becomeFollower(this.term, NO_MEMBER)
  }

  /** Whether this follower has missed several heartbeats in a row. */
  get isLeaderSilent(): boolean {
    const { electionTicks, heartbeatTicks } = this.config
    const ticks = Math.max(3 * heartbeatTicks, electionTicks / 4)
    return this.role === 'follower' && this.electionElapsed >= ticks
  }

  /**
   * Stops one tick before an election, and does nothing once another member has been heard from.
   */
  advanceTicks(count: number): void {
    if (this.#heardFromPeer || this.role !== 'follower') return
    const latest = Math.max(this.electionElapsed, this.electionTimeout - 1)
    this.electionElapsed = Math.min(this.electionElapsed + count, latest)
  }

  #tickLeader(): void {
    if (this.electionElapsed >= this.config.electionTicks) {
      this.electionElapsed = 0
      if (this.config.checkQuorum && !this.tracker.takeQuorumActive(this.id)) {
        this.logger.warn('stepped down: the quorum is not active', { term: this.term })
        this.becomeFollower(this.term, NO_MEMBER)
        return
      }
    }
    tickTransfer(this)
    this.heartbeatElapsed++
    if (this.heartbeatElapsed >= this.config.heartbeatTicks) {
      this.heartbeatElapsed = 0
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
      this.electionElapsed < this.config.electionTicks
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

  becomeFollower(term: number, leader: MemberId): void {
    this.reset(term)
    this.role = 'follower'
    this.leader = leader
    refuseEarlyProposals(this)
  }

  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader never becomes a pre-candidate')
    this.reset(this.term)
    this.role = 'pre-candidate'
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader never becomes a candidate')
    assert(Number.isSafeInteger(this.term + 1), 'terms are used up')
    this.reset(this.term + 1)
    this.role = 'candidate'
    this.vote = this.id
  }

  /** Begins the term with an empty entry, the only way to learn what is committed (thesis §6.4). */
  becomeLeader(): void {
    assert(this.role === 'candidate', 'only a candidate becomes leader')
    this.reset(this.term)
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

  /** Acknowledges the leader's own log up to log.durable. */
  onDurable(): void {
    if (this.role !== 'leader') return
    if (this.tracker.progress(this.id)?.maybeUpdate(this.log.durable)) maybeCommit(this)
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
