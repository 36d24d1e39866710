/**
 * The Ready loop drives the pure Raft core and carries out its effects, once per event-loop turn.
 *
 *   proposals, reads, messages, ticks          (gathered during the turn)
 *        └─► run(): take a Ready ─► send messages
 *                              ├► write the append part, synced
 *                              ├► read entries that have left memory
 *                              └► apply committed entries ─► answer reads
 *
 * At most one write is in flight; entries that arrive during it form the next block. Raft holds
 * back the messages that depend on the write until `appended` is called, and sends the rest at
 * once. So followers write in parallel with their leader.
 */

import { assert, failStop } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import type { ProposeResult } from '../../raft/proposals.ts'
import type { RaftStatus, RawNode } from '../../raft/raw-node.ts'
import type { TransferResult } from '../../raft/transfer.ts'
import {
  NO_MEMBER,
  type ConfChange,
  type ConfState,
  type Entry,
  type EntryType,
  type LogFetch,
  type MemberId,
  type Message,
  type ReadState,
  type Role,
  type SnapshotMetadata,
} from '../../raft/types.ts'
import type { LogBlock, RaftLogStore } from '../../storage/ports.ts'
import { inBackground } from '../job.ts'
import { BlockWriter, type BlockWriterPorts } from './block-writer.ts'
import { CommitDelay } from './commit-delay.ts'
import { CommitTimer } from './commit-timer.ts'
import { LogFetcher } from './log-fetcher.ts'
import { MessageIntake, type IntakePorts } from './message-intake.ts'
import type { Stages } from '../stages.ts'
import type { WriteTimes } from './write-stages.ts'

/**
 * Receives the loop's effects. Every method except onSnapshot finishes its work before it returns.
 */
export interface RaftNodeEvents {
  /** Messages to send now, in this order. */
  onMessages(messages: readonly Message[]): void
  /** Applies some committed entries in index order, and returns how many. The rest come again. */
  onCommitted(entries: readonly Entry[]): number
  onReadStates(states: readonly ReadState[]): void
  /** Forwarded proposals that the leader rejected. */
  onRefused(forwardIds: readonly number[]): void
  /** Members that need a snapshot. Pass the result of sending it to `reportSnapshot`. */
  onSnapshotsDue(ids: readonly MemberId[]): void
  /** Replaces this member's state with the received snapshot. */
  onSnapshot(snapshot: SnapshotMetadata): Promise<void>
  /** The snapshot is installed, and the log continues after it. */
  onInstalled(): void
  onLeader(leader: MemberId): void
  /** Proposals now go to a different member: the leader, or the target of a leadership transfer. */
  onProposalTarget(): void
  /** Runs after the entries and read states of each Ready. */
  onAdvanced(): void
  /** Runs before a Ready is taken, to submit the requests collected during this turn. */
  onBeforeReady(): void
  /** Limits the committed entries of the next Ready. Above 0, it gets at least one. */
  applyBytes?(unappliedBytes: number, nowMs: number): number
}

export interface RaftNodePorts extends BlockWriterPorts, IntakePorts {
  readonly logger: Logger
  /** The time between two ticks. */
  readonly heartbeatIntervalMs: number
}

export class RaftNode {
  readonly #raw: RawNode
  readonly #log: RaftLogStore
  readonly #ports: RaftNodePorts
  readonly #intake: MessageIntake
  readonly #writer: BlockWriter
  readonly #fetcher: LogFetcher
  readonly #commitDelay = new CommitDelay()
  readonly #commitTimer: CommitTimer
  #events: RaftNodeEvents | undefined
  /** Entries that Raft has handed out, and that wait for room for their records. */
  #unapplied: readonly Entry[] = []
  #scheduled = false
  #stopped = false
  #installing: Promise<void> | undefined
  #leader: MemberId = NO_MEMBER
  #proposalTarget: MemberId = NO_MEMBER
  #role: Role = 'follower'
  #leaderChanges = 0
  #lateHeartbeats = 0

  constructor(raw: RawNode, log: RaftLogStore, ports: RaftNodePorts) {
    this.#raw = raw
    this.#log = log
    this.#ports = ports
    this.#intake = new MessageIntake(raw, ports, () => this.isStalled)
    this.#writer = new BlockWriter(raw, log, ports, {
      // Run now, so that entries committed by this write are applied and answered in this turn.
      onWritten: () => this.#run(),
      onDelayEnded: () => this.schedule(),
    })
    this.#commitTimer = new CommitTimer(raw, this.#commitDelay, () => this.schedule())
    this.#fetcher = new LogFetcher({ raw, log, clock: ports.clock, logger: ports.logger })
  }

  /** Call before the first `schedule`. */
  listen(events: RaftNodeEvents): void {
    this.#events = events
  }

  get memberId(): MemberId {
    return this.#raw.id
  }

  get leader(): MemberId {
    return this.#leader
  }

  /** The member that proposals are sent to. */
  get proposalTarget(): MemberId {
    return this.#raw.proposalTarget
  }

  get isLeader(): boolean {
    return this.#role === 'leader'
  }

  /** Whether this member is the leader or a candidate. */
  get mayLead(): boolean {
    return this.#raw.role === 'leader' || this.#raw.role === 'candidate'
  }

  /** Whether this member is the leader and the only voter. */
  get isSoleVoter(): boolean {
    return this.isLeader && this.#raw.isOnlyVoter
  }

  get leaderChanges(): number {
    return this.#leaderChanges
  }

  get term(): number {
    return this.#raw.term
  }

  get committedIndex(): number {
    return this.#raw.committed
  }

  get lastIndex(): number {
    return this.#raw.lastIndex
  }

  get lastTerm(): number {
    return this.#raw.lastTerm
  }

  get unappliedConfChanges(): readonly Entry[] {
    return this.#raw.unappliedConfChanges
  }

  /** Whether this follower has missed several heartbeats in a row. */
  get isLeaderSilent(): boolean {
    return this.#raw.isLeaderSilent
  }

  /** Whether entries or a snapshot have arrived, and wait for one of the disks. */
  get awaitsDisk(): boolean {
    const { queuedEntries, pendingSnapshot } = this.#raw
    return queuedEntries > 0 || pendingSnapshot !== undefined || this.#ports.logBacklog.isFull
  }

  /** Whether committed entries wait for the state disk, or in the log on disk. */
  get isApplyBehind(): boolean {
    return this.#raw.isApplyBehind
  }

  /** The disk has not completed a write for an election timeout. */
  get isStalled(): boolean {
    return this.#writer.isStalled
  }

  /** Breaks down the latency of the entry that is being applied. */
  stagesOf(index: number, times: WriteTimes): Stages {
    return this.#writer.timings.stagesOf(index, this.isLeader, times)
  }

  status(): RaftStatus {
    return this.#raw.status()
  }

  tick(lateMs = 0): void {
    this.#noteLateTick(lateMs)
    this.#raw.tick()
    const resumes = this.#paceApply()
    // Most ticks of a member without work change nothing.
    if (resumes || this.#raw.hasReady() || this.proposalTarget !== this.#proposalTarget)
      this.schedule()
  }

  /** The number of ticks that came so late that this leader's heartbeats were late too. */
  get lateHeartbeats(): number {
    return this.#lateHeartbeats
  }

  /** Whether a snapshot from another member is being installed. */
  get isInstalling(): boolean {
    return this.#installing !== undefined
  }

  /** Fast-forwards the election timer of a member that has just started. */
  advanceTicks(count: number): void {
    this.#raw.advanceTicks(count)
  }

  campaign(): void {
    this.#raw.campaign()
    this.schedule()
  }

  propose(type: EntryType, data: Uint8Array): ProposeResult {
    const outcome =
      type === 'EntryNormal' ? this.#raw.propose(data) : this.#raw.proposeConfChange(data)
    this.schedule()
    return outcome
  }

  /** With `orAnyVoter`, any voter that catches up first becomes the leader instead. */
  transferLeadership(to: MemberId, orAnyVoter = false): TransferResult {
    const outcome = failStop('the leadership', () => this.#raw.transferLeadership(to, orAnyVoter))
    this.schedule()
    return outcome
  }

  resign(): void {
    this.#raw.resign()
    this.schedule()
  }

  reportUnreachable(id: MemberId): void {
    this.#raw.reportUnreachable(id)
    this.schedule()
  }

  reportProcessExit(id: MemberId): void {
    this.#raw.reportProcessExit(id)
    this.schedule()
  }

  reportSnapshot(id: MemberId, ok: boolean): void {
    this.#raw.reportSnapshot(id, ok)
    this.schedule()
  }

  /** Offers a fully received snapshot to Raft. Returns false if Raft does not need it. */
  offerSnapshot(message: Extract<Message, { type: 'MsgSnap' }>): boolean {
    this.step(message)
    const pending = this.#raw.pendingSnapshot
    return pending?.index === message.snapshot.index && pending.term === message.snapshot.term
  }

  step(message: Message): void {
    this.#intake.step(message)
    this.schedule()
  }

  readIndex(context: string): void {
    this.#raw.readIndex(context)
  }

  applyConfChange(change: ConfChange): ConfState {
    return this.#raw.applyConfChange(change)
  }

  /** From now on, a member that lacks an entry up to `index` gets a snapshot. */
  compactLog(index: number): void {
    this.#raw.compactLog(index)
  }

  /** For how long a read of entries has been waiting for this member's disk. */
  get logReadWaitMs(): number {
    return this.#fetcher.diskWaitMs
  }

  /** Runs the loop once later in this turn, however often it is called. */
  schedule(): void {
    if (this.#scheduled || this.#stopped) return
    this.#scheduled = true
    setImmediate(() => {
      this.#scheduled = false
      this.#run()
    })
  }

  /** Takes no more Readys; resolves when the write in flight is done. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#commitTimer.stop()
    await this.#writer.stop()
    await this.#installing
  }

  #run(): void {
    if (this.#stopped) return
    // Do this first, so that proposals waiting for a leader go into the first block of its term.
    this.#onSoftState(this.#raw.leader, this.#raw.role)
    this.#noteProposalTarget()
    this.#events?.onBeforeReady()
    const resumes = this.#paceApply()
    this.#writer.updateDelay()
    if (!resumes && !this.#raw.hasReady()) return
    const limit = this.#events?.applyBytes?.(this.#raw.unappliedBytes, this.#ports.clock.nowMs())
    const ready = this.#raw.ready(this.#commitDelay.isLikely, limit)
    if (ready.softState !== undefined)
      this.#onSoftState(ready.softState.leader, ready.softState.role)
    if (ready.messages.length > 0) this.#events?.onMessages(ready.messages)
    if (ready.append !== undefined) this.#write(ready.append)
    if (ready.fetches !== undefined) this.#fetch(ready.fetches)
    if (ready.snapshot !== undefined) this.#install(ready.snapshot)
    const entries = resumes ? this.#unapplied : ready.committedEntries
    const isCutShort = entries.length > 0 && !this.#apply(entries)
    if (ready.readStates.length > 0) this.#events?.onReadStates(ready.readStates)
    if (ready.refusedProposals.length > 0) this.#events?.onRefused(ready.refusedProposals)
    if (ready.snapshotsToSend.length > 0) this.#events?.onSnapshotsDue(ready.snapshotsToSend)
    this.#events?.onAdvanced()
    this.#commitTimer.update()
    if (resumes || isCutShort || this.#raw.hasReady()) this.schedule()
  }

  /** Returns whether the waiting entries may be applied now. Raft hands out none before them. */
  #paceApply(): boolean {
    const hasRoom = this.#intake.advance(this.isLeader)
    if (this.#unapplied.length === 0) return false
    this.#raw.delayApply(true)
    return hasRoom
  }

  /** Returns whether all were applied. */
  #apply(entries: readonly Entry[]): boolean {
    const count = this.#events?.onCommitted(entries) ?? entries.length
    const index = entries[count - 1]?.index
    assert(index !== undefined, 'a batch applies at least one entry')
    this.#unapplied = entries.slice(count)
    this.#raw.applied(index)
    this.#writer.timings.onApplied(index)
    return count === entries.length
  }

  /** Raft hands out one write or snapshot at a time, and waits for the report that it is done. */
  get #isLogIdle(): boolean {
    return this.#writer.isIdle && this.#installing === undefined
  }

  #write(block: LogBlock): void {
    assert(this.#isLogIdle, 'a write started while the log was busy')
    const startMs = this.#ports.clock.nowMs()
    this.#commitDelay.onWrite(startMs)
    this.#writer.write(block, startMs)
  }

  #fetch(requests: readonly LogFetch[]): void {
    for (const request of requests) {
      const fetched = this.#fetcher.fetch(request).then(() => this.schedule())
      inBackground('reading the raft log', fetched)
    }
  }

  #noteLateTick(lateMs: number): void {
    const { clock, logger, heartbeatIntervalMs } = this.#ports
    if (lateMs <= heartbeatIntervalMs) return
    this.#writer.onPause(lateMs, clock.nowMs())
    if (!this.isLeader) return
    this.#lateHeartbeats++
    logger.warn('leader failed to send out heartbeats on time: the process was held up', {
      'exceeded-ms': Math.round(lateMs),
    })
  }

  #install(snapshot: SnapshotMetadata): void {
    assert(this.#isLogIdle, 'a snapshot installation started while the log was busy')
    this.#installing = this.#installSnapshot(snapshot).then(() => {
      this.#installing = undefined
      this.#raw.snapshotInstalled()
      this.#events?.onInstalled()
      this.#events?.onAdvanced()
      this.schedule()
    })
    inBackground('the installation of a snapshot', this.#installing)
  }

  /**
   * Replaces the state first, then resets the log. After a crash between the two, the checkpoint is
   * marked as installed and the next start resets the log. Raft writes nothing in the meantime.
   */
  async #installSnapshot(snapshot: SnapshotMetadata): Promise<void> {
    await this.#events?.onSnapshot(snapshot)
    await this.#log.reset(snapshot.index)
  }

  #noteProposalTarget(): void {
    const { proposalTarget } = this.#raw
    if (proposalTarget === this.#proposalTarget) return
    this.#proposalTarget = proposalTarget
    if (proposalTarget !== NO_MEMBER) this.#events?.onProposalTarget()
  }

  #onSoftState(leader: MemberId, role: Role): void {
    const before = this.#leader
    this.#leader = leader
    this.#role = role
    if (leader === before) return
    this.#events?.onLeader(leader)
    const fields = { 'local-member': this.#raw.id, term: this.#raw.term }
    if (leader === NO_MEMBER) {
      this.#ports.logger.warn(`raft.node: ${this.#raw.id} lost leader ${before}`, fields)
      return
    }
    this.#leaderChanges++
    this.#ports.logger.info(
      `raft.node: ${this.#raw.id} elected leader ${leader} at term ${this.#raw.term}`,
      fields,
    )
  }
}
