/**
 * The interface of the Raft core. The caller feeds in messages, ticks and proposals, and processes
 * each Ready:
 *
 *   1. Send `messages`. They never depend on the append of the same Ready.
 *   2. Start writing `append`, and call appended() when it is synced. Readys without an append
 *      keep coming in the meantime, and new entries collect for the next one.
 *   3. Apply `committedEntries` in order (applyConfChange() for membership changes), then call
 *      applied(). Later entries are handed out without waiting for that call.
 *   4. Send a snapshot to each member in `snapshotsToSend`, and call reportSnapshot().
 *   5. Read each of the `fetches` from the disk, and call fetched().
 *
 * Step a MsgSnap once the leader's snapshot has fully arrived; `pendingSnapshot` then shows whether
 * it was accepted. A later Ready carries it in `snapshot` when no write or apply is in progress. No
 * Ready has an append or entries until snapshotInstalled(), so the caller can replace both stores
 * safely. Until then the term and vote change only in memory, and messages that depend on them wait
 * for the next append. Heartbeat responses and other messages continue.
 *
 * This class enforces durability. A message that makes a promise (see Raft.send) waits for either
 * the append in flight or the next one:
 *
 *   messagesAfterAppend --ready() begins a write--> held --appended()--> sent, or stepped if
 *            \--ready() with nothing to write and nothing in flight --/  addressed to this member
 *
 * Invariant: the commit index of a HardState never exceeds the last entry that is durable with it.
 *
 * A new commit index alone needs no write: it goes with the next append, and after a crash the
 * member learns it again. But a membership change is applied only once its commit is on disk.
 * Otherwise a member could restart with the old configuration and wait forever for the vote of a
 * removed member.
 */

import { assert } from '../base/assert.ts'
import { onFetched } from './fetches.ts'
import { forgetLeader } from './lost-leader.ts'
import { proposalTarget, propose, refuse, type ProposeResult } from './proposals.ts'
import { Raft } from './raft.ts'
import { finishSnapshot, reportSnapshot } from './snapshots.ts'
import { statusOf, type RaftStatus } from './status.ts'
import { abortTransfer, maybeTakeOver, startTransfer, type TransferResult } from './transfer.ts'
import {
  NO_MEMBER,
  type Append,
  type ConfChange,
  type ConfState,
  type Entry,
  type HardState,
  type LogFetch,
  type MemberId,
  type Message,
  type MsgProp,
  type RaftConfig,
  type Ready,
  type Role,
  type SnapshotMetadata,
  type SoftState,
} from './types.ts'

export type { ProposeError, ProposeResult } from './proposals.ts'
export type { ProgressStatus, RaftStatus } from './status.ts'
export type { TransferResult } from './transfer.ts'

export type ReadIndexResult = { readonly ok: true } | { readonly ok: false; error: 'no-leader' }

export class RawNode {
  readonly #raft: Raft
  readonly #maxCommittedBytes: number
  /** The last hard state handed out to be written. */
  #handedHardState: HardState
  #handedRole: Role = 'follower'
  #handedLeader: MemberId = NO_MEMBER
  /** Messages that wait for the append in flight. */
  #held: Message[] = []
  /** The commit index on disk. */
  #durableCommit: number
  #isAppendDelayed = false
  #isApplyDelayed = false
  /** The first tick at which entries may be read back. It is Infinity during such a read. */
  #readBackTick = 0

  constructor(config: RaftConfig) {
    this.#raft = new Raft(config)
    this.#maxCommittedBytes = config.maxCommittedBytesPerReady ?? config.maxBytesPerMessage
    this.#handedHardState = config.initial.hardState
    this.#durableCommit = Math.max(config.initial.hardState.commit, config.initial.applied)
  }

  get id(): MemberId {
    return this.#raft.id
  }

  get term(): number {
    return this.#raft.term
  }

  get role(): Role {
    return this.#raft.role
  }

  /** The leader as far as this member knows, or NO_MEMBER. */
  get leader(): MemberId {
    return this.#raft.leader
  }

  get isOnlyVoter(): boolean {
    return this.#raft.tracker.isOnlyVoter(this.#raft.id)
  }

  /** The member that proposals go to: the leader, or the target of a leadership transfer. */
  get proposalTarget(): MemberId {
    return proposalTarget(this.#raft)
  }

  get committed(): number {
    return this.#raft.log.committed
  }

  get lastIndex(): number {
    return this.#raft.log.lastIndex
  }

  get lastTerm(): number {
    return this.#raft.log.lastTerm
  }

  /** The payload of the entries in memory that no Ready has handed out to be applied yet. */
  get unappliedBytes(): number {
    return this.#raft.log.unappliedBytes
  }

  /** The membership changes in the log that are not applied yet, whether committed or not. */
  get unappliedConfChanges(): readonly Entry[] {
    return this.#raft.log.unappliedConfChanges
  }

  /** The last index that a Ready has handed out to be applied. */
  get applying(): number {
    return this.#raft.log.applying
  }

  /** Whether committed entries wait for more than their turn: they are delayed, or on disk only. */
  get isApplyBehind(): boolean {
    const { log } = this.#raft
    return log.applying < log.evicted || (this.#isApplyDelayed && log.hasCommitted())
  }

  /** Whether this follower has missed several heartbeats in a row. */
  get isLeaderSilent(): boolean {
    return this.#raft.isLeaderSilent
  }

  /** Advances the logical clock that electionTicks and heartbeatTicks count in. */
  tick(): void {
    this.#raft.tick()
  }

  /**
   * Skips `count` ticks at startup, so that a restarted cluster need not wait a whole election
   * timeout. Does nothing once another member has been heard from, and always leaves the last tick
   * before an election.
   */
  advanceTicks(count: number): void {
    assert(Number.isSafeInteger(count) && count >= 0, 'ticks are counted in whole numbers')
    this.#raft.advanceTicks(count)
  }

  /** Starts an election now. A single voter leads as soon as its vote is durable. */
  campaign(): void {
    this.#raft.campaign(false)
  }

  /**
   * Appends an entry if this member leads, and otherwise forwards it. A forwarded proposal may come
   * back in Ready.refusedProposals, or get lost silently. The data is not copied. `ok` does not
   * mean that the entry will commit.
   */
  propose(data: Uint8Array): ProposeResult {
    return propose(this.#raft, 'EntryNormal', data)
  }

  /** Like propose(), but refused while another membership change is not applied. */
  proposeConfChange(data: Uint8Array): ProposeResult {
    return propose(this.#raft, 'EntryConfChange', data)
  }

  /**
   * Transfers leadership to a voter. The leader appends no proposals until that voter leads or an
   * election timeout passes; RaftStatus.leadTransferee is set until then. With `orAnyVoter`, the
   * first voter that catches up becomes the target.
   */
  transferLeadership(to: MemberId, orAnyVoter = false): TransferResult {
    return startTransfer(this.#raft, to, orAnyVoter)
  }

  /** Steps down without a successor, and starts no election for several election timeouts. */
  resign(): void {
    this.#raft.resign()
  }

  /** Replaces step() for proposals that this member has no room for. Their sender may retry. */
  refuseProposals(message: MsgProp): void {
    refuse(this.#raft, message, 'no room')
  }

  /** Handles a message from another member. It may be stale, duplicated or out of order. */
  step(message: Message): void {
    if (message.from === this.#raft.id) return
    this.#raft.step(message)
  }

  /**
   * Requests an index that covers every write acknowledged so far. It arrives in Ready.readStates
   * under `context`, or never if the leader changes or a message is lost, so the caller must retry.
   * Requests of one event-loop turn share a round.
   */
  readIndex(context: string): ReadIndexResult {
    const raft = this.#raft
    if (raft.role === 'leader') raft.readOnly.add({ from: raft.id, context })
    else if (raft.role === 'follower' && raft.leader !== NO_MEMBER) raft.forwardedReads.add(context)
    else return { ok: false, error: 'no-leader' }
    return { ok: true }
  }

  /** Reports dropped messages: the leader stops pipelining to that member until it responds. */
  reportUnreachable(id: MemberId): void {
    const progress = this.#raft.tracker.progress(id)
    if (this.#raft.role === 'leader' && progress?.state === 'StateReplicate') progress.becomeProbe()
  }

  /**
   * Reports evidence that a member's process has exited. It may be wrong, late, or known only here.
   * If that member is the leader, the pre-vote starts sooner. If it is the target of a transfer,
   * the transfer is aborted.
   */
  reportProcessExit(id: MemberId): void {
    if (this.#raft.leadTransferee === id) abortTransfer(this.#raft, 'the target exited')
    forgetLeader(this.#raft, id)
  }

  /**
   * Reports the result of sending a snapshot to a member of Ready.snapshotsToSend. `ok` means that
   * it has received all of it. A stale report is harmless.
   */
  reportSnapshot(id: MemberId, ok: boolean): void {
    reportSnapshot(this.#raft, id, ok)
  }

  /**
   * Passes the result of a read, or nothing if it failed. A read for this member is then repeated
   * after a tick. For a follower, compact the log beyond the failed read first.
   */
  fetched(request: LogFetch, entries: readonly Entry[]): void {
    const raft = this.#raft
    if (request.to !== raft.id) return onFetched(raft, request, entries)
    raft.log.onReadBack(entries)
    this.#readBackTick = raft.ticks + (entries.length > 0 ? 0 : 1)
  }

  /** The snapshot that is accepted but not installed yet. Others are ignored until it is. */
  get pendingSnapshot(): SnapshotMetadata | undefined {
    return this.#raft.offer?.snapshot
  }

  /**
   * Reports that Ready.snapshot is durably installed, in both the log and the state machine. The
   * log continues after it, and its configuration takes effect.
   */
  snapshotInstalled(): void {
    finishSnapshot(this.#raft)
  }

  /** Whether the commit index was delayed for some follower. */
  get hasDelayedCommit(): boolean {
    return this.#raft.hasDelayedCommit
  }

  /** Makes the next Ready send the delayed commit index, unless it may wait again. */
  sendDelayedCommit(): void {
    this.#raft.appendsDue ||= this.#raft.hasDelayedCommit
  }

  /** The number of entries that the next append would write. */
  get queuedEntries(): number {
    return this.#raft.log.unstableCount
  }

  /** While this is set, Readys carry no append, as if the previous one were still in flight. */
  delayAppend(isDelayed: boolean): void {
    this.#isAppendDelayed = isDelayed
  }

  /** While this is set, Readys carry no committed entries, and those leave memory. */
  delayApply(isDelayed: boolean): void {
    this.#isApplyDelayed = isDelayed
  }

  /** Whether ready() would return any work. */
  hasReady(): boolean {
    const raft = this.#raft
    return (
      raft.messages.length > 0 ||
      raft.appendsDue ||
      raft.readStates.length > 0 ||
      raft.refusedProposals.length > 0 ||
      raft.snapshotsToSend.length > 0 ||
      raft.fetches.length > 0 ||
      this.#hasCommitted() ||
      this.#mayReadBack() ||
      this.#mayAppend() ||
      this.#maySendPromises() ||
      this.#mayInstall() ||
      (raft.readOnly.hasWaiting && raft.committedInTerm) ||
      raft.forwardedReads.hasWaiting ||
      this.#softStateChanged()
    )
  }

  /**
   * With `mayDelayCommit`, followers that have all entries get the commit index only with the next
   * entries or after sendDelayedCommit(). It is never delayed for a membership change, or for a
   * follower whose proposal or read waits for it. Raft knows nothing about their watches.
   * `applyBytes` lowers the limit on this Ready's committed entries.
   */
  ready(mayDelayCommit = false, applyBytes = Infinity): Ready {
    const raft = this.#raft
    if (!raft.log.writing && !this.#mustWrite()) this.#releasePromises()
    raft.flush(mayDelayCommit)
    const append = this.#beginAppend()
    const softState = this.#takeSoftState()
    const { messages, readStates, refusedProposals } = raft
    raft.messages = []
    raft.readStates = []
    raft.refusedProposals = []
    const committedEntries =
      applyBytes > 0 && this.#hasCommitted()
        ? raft.log.beginApply(Math.min(this.#maxCommittedBytes, applyBytes), this.#applyLimit)
        : []
    this.#evictUnapplied()
    this.#requestReadBack()
    const snapshot = this.#takeSnapshot()
    const snapshotsToSend = this.#takeSnapshotsDue()
    // An object literal with spreads would cost more than the rest of the turn.
    const ready: { -readonly [Part in keyof Ready]: Ready[Part] } = {
      messages,
      committedEntries,
      readStates,
      refusedProposals,
      snapshotsToSend,
    }
    if (append !== undefined) ready.append = append
    if (snapshot !== undefined) ready.snapshot = snapshot
    if (raft.fetches.length > 0) ready.fetches = raft.fetches.splice(0)
    if (softState !== undefined) ready.softState = softState
    return ready
  }

  /** A pending snapshot already contains everything that is committed here. */
  #hasCommitted(): boolean {
    if (this.#isApplyDelayed || this.#raft.log.needsReadBack) return false
    return this.#raft.offer === undefined && this.#raft.log.hasCommitted(this.#applyLimit)
  }

  /** A member that keeps up may have a leader's whole burst uncommitted, and another to apply. */
  #evictUnapplied(): void {
    const { maxCachedBytes = Infinity, maxUncommittedBytes } = this.#raft.config
    const burstBytes = this.#isApplyDelayed ? 0 : 2 * maxUncommittedBytes
    this.#raft.log.shrinkUnapplied(maxCachedBytes + burstBytes)
  }

  #mayReadBack(): boolean {
    const { log, offer, ticks } = this.#raft
    return log.needsReadBack && offer === undefined && ticks >= this.#readBackTick
  }

  #requestReadBack(): void {
    if (!this.#mayReadBack()) return
    const { id, log, fetches } = this.#raft
    this.#readBackTick = Infinity
    fetches.push({ to: id, first: log.applying + 1, last: log.evicted })
  }

  /** The index before the first membership change whose commit is not on disk. */
  get #applyLimit(): number {
    return this.#raft.log.confChangeFrom(this.#durableCommit + 1) - 1
  }

  get #installing(): boolean {
    return this.#raft.offer?.handedOut === true
  }

  #mayInstall(): boolean {
    const { offer, log } = this.#raft
    if (offer === undefined || offer.handedOut) return false
    return !log.writing && !this.#mustWrite() && log.applied === log.applying
  }

  #takeSnapshot(): SnapshotMetadata | undefined {
    const { offer } = this.#raft
    if (offer === undefined || !this.#mayInstall()) return undefined
    offer.handedOut = true
    return offer.snapshot
  }

  #takeSnapshotsDue(): MemberId[] {
    const raft = this.#raft
    const due = raft.snapshotsToSend
    raft.snapshotsToSend = []
    return due.filter((id) => raft.tracker.progress(id)?.state === 'StateSnapshot')
  }

  #mustWrite(): boolean {
    const { log, term, vote } = this.#raft
    const handed = this.#handedHardState
    if (log.hasUnstable() || term !== handed.term || vote !== handed.vote) return true
    const from = Math.max(handed.commit, this.#durableCommit) + 1
    return log.hasConfChange(from, log.committed)
  }

  #mayAppend(): boolean {
    if (this.#raft.log.writing || this.#installing || this.#isAppendDelayed) return false
    return this.#mustWrite()
  }

  #maySendPromises(): boolean {
    const { log, messagesAfterAppend } = this.#raft
    return messagesAfterAppend.length > 0 && !log.writing && !this.#mustWrite()
  }

  #beginAppend(): Append | undefined {
    const raft = this.#raft
    if (!this.#mayAppend()) return undefined
    this.#held = raft.messagesAfterAppend
    raft.messagesAfterAppend = []
    const { hardState } = raft
    const handed = this.#handedHardState
    const entries = raft.log.beginWrite()
    const { term, vote, commit } = hardState
    if (term === handed.term && vote === handed.vote && commit === handed.commit) return { entries }
    this.#handedHardState = hardState
    return { entries, hardState }
  }

  /** Reports that the append in flight is durable. */
  appended(): void {
    const raft = this.#raft
    raft.log.finishWrite()
    this.#durableCommit = Math.max(this.#durableCommit, this.#handedHardState.commit)
    const held = this.#held
    this.#held = []
    raft.onDurable()
    this.#release(held)
  }

  /** Nothing is unstable, so nothing has to wait. */
  #releasePromises(): void {
    const { messagesAfterAppend } = this.#raft
    if (messagesAfterAppend.length === 0) return
    this.#raft.messagesAfterAppend = []
    this.#release(messagesAfterAppend)
  }

  #release(messages: readonly Message[]): void {
    const raft = this.#raft
    for (const message of messages) {
      // Drop promises of earlier terms: the entries that they refer to may have been replaced.
      if (message.term < raft.term) continue
      if (message.to === raft.id) raft.step(message)
      else raft.messages.push(message)
    }
  }

  #softStateChanged(): boolean {
    const { role, leader } = this.#raft
    return role !== this.#handedRole || leader !== this.#handedLeader
  }

  #takeSoftState(): SoftState | undefined {
    if (!this.#softStateChanged()) return undefined
    const { role, leader } = this.#raft
    this.#handedRole = role
    this.#handedLeader = leader
    return { role, leader }
  }

  /** Everything up to `index` is in the state machine. */
  applied(index: number): void {
    const { maxCachedBytes = Infinity } = this.#raft.config
    this.#raft.log.appliedTo(index)
    if (maxCachedBytes < Infinity) this.#raft.log.shrinkCache(maxCachedBytes)
    maybeTakeOver(this.#raft)
  }

  /**
   * Makes a membership change take effect and returns the configuration to save. Call it while
   * applying the entry, before applied(), and not at all if the state machine refuses the change.
   * The change must be valid according to nextConfState().
   *
   * A voter that has not written the change's commit still needs a majority of the old voters. So
   * the caller must keep a removed member running until a majority of the others has applied it.
   */
  applyConfChange(change: ConfChange): ConfState {
    return this.#raft.applyConfChange(change)
  }

  /** Drops the applied entries up to `index`. A member that lacks one of them gets a snapshot. */
  compactLog(index: number): void {
    this.#raft.log.compact(index)
  }

  /** The entry as it is in memory, durable or not; undefined when evicted or not there. */
  entry(index: number): Entry | undefined {
    return this.#raft.log.entry(index)
  }

  status(): RaftStatus {
    return statusOf(this.#raft)
  }
}
