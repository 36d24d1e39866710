/**
 * The Ready loop: drives the pure Raft core and carries its effects out, once a turn.
 *
 *   proposals, reads, messages, ticks          (gathered during the turn)
 *        └─► run(): take a Ready ─► send messages
 *                              ├► write the append part, synced
 *                              └► apply committed entries ─► answer reads
 *
 * One write is in flight at most; what arrives meanwhile is the next block. Raft itself holds
 * back every message that depends on the write until `appended` says that it is done, so a leader's
 * followers write at the same time as it does.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import type { ProposeResult } from '../../raft/proposals.ts'
import type { RaftStatus, RawNode } from '../../raft/raw-node.ts'
import type { TransferResult } from '../../raft/transfer.ts'
import {
  NO_MEMBER,
  type ConfChange,
  type ConfState,
  type Entry,
  type EntryType,
  type MemberId,
  type Message,
  type ReadState,
  type Role,
  type SnapshotMetadata,
} from '../../raft/types.ts'
import type { RaftLogStore } from '../../storage/ports.ts'
import { inBackground } from '../job.ts'
import { COMMIT_DELAY_MS, CommitDelay } from './commit-delay.ts'
import { LoneWriter } from './lone-writer.ts'
import type { Stages } from '../stages.ts'
import { BlockWrites, type WriteTimes } from './write-stages.ts'

/** What the loop hands its effects to. Everything but the snapshot is done when a call returns. */
export interface RaftNodeEvents {
  /** To be sent now, in this order. */
  onMessages(messages: readonly Message[]): void
  /** Committed entries in index order, each exactly once. */
  onCommitted(entries: readonly Entry[]): void
  onReadStates(states: readonly ReadState[]): void
  /** Forwarded proposals that the leader has not taken. */
  onRefused(forwardIds: readonly number[]): void
  /** Members that need the whole state; how it went is for `reportSnapshot`. */
  onSnapshotsDue(ids: readonly MemberId[]): void
  /** The state that came takes the place of this member's. Resolves when it has. */
  onSnapshot(snapshot: SnapshotMetadata): Promise<void>
  /** The log goes on behind it. */
  onInstalled(): void
  onLeader(leader: MemberId): void
  /** Another member takes proposals: the leader, or who was asked to lead next. */
  onAddressee(): void
  /** After the entries and read states of one Ready. */
  onAdvanced(): void
  /** Asks Raft what the turn has gathered, before the Ready is taken. */
  onBeforeReady(): void
}

export interface RaftNodePorts {
  readonly clock: Clock
  readonly logger: Logger
  /** Told how long each synced write took, in seconds, and what its entries weigh. */
  readonly onSynced: (seconds: number, bytes: number) => void
  /** Calls that clients have made so far. */
  readonly callCount: () => number
  /** Between two ticks. */
  readonly heartbeatIntervalMs: number
  /** A write that takes this long is a stall; the election timeout. */
  readonly electionTimeoutMs: number
}

export class RaftNode {
  readonly #raw: RawNode
  readonly #log: RaftLogStore
  readonly #ports: RaftNodePorts
  #events: RaftNodeEvents | undefined
  #scheduled = false
  #stopped = false
  #writing: Promise<void> | undefined
  #writingSinceMs: number | undefined
  readonly #blockWrites = new BlockWrites()
  readonly #commitDelay = new CommitDelay()
  readonly #loneWriter = new LoneWriter()
  /** Runs while followers wait to be told what is committed. */
  #commitTimer: NodeJS.Timeout | undefined
  #installing: Promise<void> | undefined
  #leader: MemberId = NO_MEMBER
  #addressee: MemberId = NO_MEMBER
  #role: Role = 'follower'
  #leaderChanges = 0
  #lateHeartbeats = 0
  #tickedAtMs: number | undefined

  constructor(raw: RawNode, log: RaftLogStore, ports: RaftNodePorts) {
    this.#raw = raw
    this.#log = log
    this.#ports = ports
  }

  /** Before the first `schedule`. */
  listen(events: RaftNodeEvents): void {
    this.#events = events
  }

  get memberId(): MemberId {
    return this.#raw.id
  }

  get leader(): MemberId {
    return this.#leader
  }

  /** The member that takes proposals. */
  get addressee(): MemberId {
    return this.#raw.addressee
  }

  get isLeader(): boolean {
    return this.#role === 'leader'
  }

  /** It leads, or has asked for votes and may. */
  get mayLead(): boolean {
    return this.#raw.role === 'leader' || this.#raw.role === 'candidate'
  }

  /** It leads, and no other member has a vote. */
  get decidesAlone(): boolean {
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

  /** The disk has not completed a write for an election timeout. */
  get isStalled(): boolean {
    if (this.#writingSinceMs === undefined) return false
    return this.#ports.clock.nowMs() - this.#writingSinceMs > this.#ports.electionTimeoutMs
  }

  /** Where the time of a write went; for an entry that is being applied. */
  stagesOf(index: number, times: WriteTimes): Stages {
    return this.#blockWrites.stagesOf(index, this.isLeader, times)
  }

  status(): RaftStatus {
    return this.#raw.status()
  }

  /** `afterMs`: how long after the last one it was to come. */
  tick(afterMs = this.#ports.heartbeatIntervalMs): void {
    this.#noteLateTick(afterMs)
    this.#raw.tick()
    if (this.isLeader && this.isStalled) this.handOver('its disk stalls')
    // Most ticks of a member without work change nothing.
    if (this.#raw.hasReady() || this.addressee !== this.#addressee) this.schedule()
  }

  /** Ticks of a leader that came so late that its heartbeats did too. */
  get lateHeartbeats(): number {
    return this.#lateHeartbeats
  }

  /** A state that came from another member is being put in place of this one's. */
  get isInstalling(): boolean {
    return this.#installing !== undefined
  }

  /** Lets ticks count as passed for a member that has just started. */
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

  /** `orAnyVoter`: another one leads if it has the whole log first. */
  transferLeadership(to: MemberId, orAnyVoter = false): TransferResult {
    const outcome = this.#raw.transferLeadership(to, orAnyVoter)
    this.schedule()
    return outcome
  }

  /** The leader, this member, has asked another one to take over. */
  get isHandingOver(): boolean {
    return this.#raw.status().leadTransferee !== NO_MEMBER
  }

  /**
   * As the leader, asks the voter that is the first to have the whole log to take over: a slow disk
   * of one of them holds up nobody. 'not-yet': one has been asked already, or none can be reached; ask
   * again a tick later. 'alone': there is no other voter.
   */
  handOver(reason: string): 'started' | 'not-yet' | 'alone' {
    const { progress } = this.#raw.status()
    if (this.isHandingOver) return 'not-yet'
    const others = [...progress].filter(([id, { isLearner }]) => id !== this.#raw.id && !isLearner)
    if (others.length === 0) return 'alone'
    const heard = others.filter(([, { recentActive }]) => recentActive)
    // One that has just stopped was heard of, too, but gets no entries any more.
    const fed = others.filter(([, { state }]) => state === 'StateReplicate')
    const both = heard.filter((one) => fed.includes(one))
    // The look at the quorum forgets who was heard of.
    const best = [both, heard, fed].find(({ length }) => length > 0) ?? []
    const [first] = best.toSorted(([, a], [, b]) => b.match - a.match)
    if (first === undefined) return 'not-yet'
    const [heir] = first
    const isStarted = this.transferLeadership(heir, true).ok
    const fields = { 'transferee-member-id': heir, reason }
    this.#ports.logger.info('leadership transfer starting', fields)
    return isStarted ? 'started' : 'not-yet'
  }

  reportUnreachable(id: MemberId): void {
    this.#raw.reportUnreachable(id)
    this.schedule()
  }

  reportAbsent(id: MemberId): void {
    this.#raw.reportAbsent(id)
    this.schedule()
  }

  reportSnapshot(id: MemberId, ok: boolean): void {
    this.#raw.reportSnapshot(id, ok)
    this.schedule()
  }

  /** Offers a state that has come in whole. False when it is of no use here. */
  offerSnapshot(message: Extract<Message, { type: 'MsgSnap' }>): boolean {
    this.step(message)
    const pending = this.#raw.pendingSnapshot
    return pending?.index === message.snapshot.index && pending.term === message.snapshot.term
  }

  step(message: Message): void {
    this.#raw.step(message)
    this.schedule()
  }

  readIndex(context: string): void {
    this.#raw.readIndex(context)
  }

  applyConfChange(change: ConfChange): ConfState {
    return this.#raw.applyConfChange(change)
  }

  /** Forgets entries <= index, in memory and on disk. Only behind a durable checkpoint. */
  async compactLog(index: number): Promise<void> {
    this.#raw.compactLog(index)
    await this.#log.compact(index)
  }

  /** Runs the loop later in this turn, once, however often it is asked for. */
  schedule(): void {
    if (this.#scheduled || this.#stopped) return
    this.#scheduled = true
    setImmediate(() => this.#run())
  }

  /** Takes no more Readys; resolves when the write in flight is done. */
  async stop(): Promise<void> {
    this.#stopped = true
    clearTimeout(this.#commitTimer)
    await this.#installing
    await this.#writing
  }

  #run(): void {
    this.#scheduled = false
    if (this.#stopped) return
    // Why so early: what has waited for a leader goes into the first block of its term.
    this.#onSoftState(this.#raw.leader, this.#raw.role)
    this.#noteAddressee()
    this.#events?.onBeforeReady()
    if (!this.#raw.hasReady()) return
    const ready = this.#raw.ready(this.#commitDelay.isLikely)
    if (ready.softState !== undefined)
      this.#onSoftState(ready.softState.leader, ready.softState.role)
    if (ready.messages.length > 0) this.#events?.onMessages(ready.messages)
    if (ready.append !== undefined) this.#write(ready.append)
    if (ready.snapshot !== undefined) this.#install(ready.snapshot)
    if (ready.committedEntries.length > 0) this.#events?.onCommitted(ready.committedEntries)
    const last = ready.committedEntries.at(-1)
    if (last !== undefined) {
      this.#raw.applied(last.index)
      this.#blockWrites.onApplied(last.index)
    }
    if (ready.readStates.length > 0) this.#events?.onReadStates(ready.readStates)
    if (ready.refusedProposals.length > 0) this.#events?.onRefused(ready.refusedProposals)
    if (ready.snapshotsDue.length > 0) this.#events?.onSnapshotsDue(ready.snapshotsDue)
    this.#events?.onAdvanced()
    this.#timeCommit()
    if (this.#raw.hasReady()) this.schedule()
  }

  /** Followers that were not told what is committed hear it with the next entries, or soon. */
  #timeCommit(): void {
    if (this.#raw.owesCommit) {
      this.#commitTimer ??= setTimeout(() => {
        this.#commitTimer = undefined
        this.#commitDelay.onVain()
        this.#raw.tellCommit()
        this.schedule()
      }, COMMIT_DELAY_MS)
    } else if (this.#commitTimer !== undefined) {
      clearTimeout(this.#commitTimer)
      this.#commitTimer = undefined
      this.#commitDelay.onSaved()
    }
  }

  #write(block: Parameters<RaftLogStore['append']>[0]): void {
    const { clock, onSynced, callCount } = this.#ports
    const isAlone = this.#loneWriter.isAlone(callCount()) && this.#raw.isOnlyVoter
    const startMs = clock.nowMs()
    this.#writingSinceMs = startMs
    this.#commitDelay.onWrite(startMs)
    this.#writing = this.#log.append(block, isAlone).then(() => {
      this.#writing = undefined
      this.#writingSinceMs = undefined
      const endMs = clock.nowMs()
      this.#loneWriter.onWritten(endMs - startMs)
      onSynced((endMs - startMs) / 1000, entryBytes(block.entries))
      const last = block.entries.at(-1)
      if (last !== undefined) this.#blockWrites.onWritten(last.index, startMs, endMs)
      this.#raw.appended()
      // Why: what the write has just committed is applied and answered in this turn already.
      if (!this.#stopped) this.#run()
    })
  }

  #noteLateTick(afterMs: number): void {
    const { clock, logger, heartbeatIntervalMs } = this.#ports
    const nowMs = clock.nowMs()
    const lateMs = nowMs - (this.#tickedAtMs ?? nowMs) - afterMs
    this.#tickedAtMs = nowMs
    if (!this.isLeader || lateMs <= heartbeatIntervalMs) return
    this.#lateHeartbeats++
    logger.warn('leader failed to send out heartbeats on time: the process was held up', {
      'exceeded-ms': Math.round(lateMs),
    })
  }

  #install(snapshot: SnapshotMetadata): void {
    this.#installing = this.#putInPlace(snapshot).then(() => {
      this.#installing = undefined
      this.#raw.snapshotInstalled()
      this.#events?.onInstalled()
      this.#events?.onAdvanced()
      this.schedule()
    })
    inBackground('the installation of a snapshot', this.#installing)
  }

  /**
   * First the state, then the log. After a crash between the two the state says that it was
   * installed, and the next start restarts the log behind it. Raft writes nothing meanwhile.
   */
  async #putInPlace(snapshot: SnapshotMetadata): Promise<void> {
    await this.#events?.onSnapshot(snapshot)
    await this.#log.reset(snapshot.index)
  }

  #noteAddressee(): void {
    const { addressee } = this.#raw
    if (addressee === this.#addressee) return
    this.#addressee = addressee
    if (addressee !== NO_MEMBER) this.#events?.onAddressee()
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

function entryBytes(entries: readonly Entry[]): number {
  let bytes = 0
  for (const { data } of entries) bytes += data.length
  return bytes
}
