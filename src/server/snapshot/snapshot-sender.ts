/**
 * Sends this member's state to those that the log cannot help any more (Raft §7).
 *
 *   applied index ─► checkpoint + view of all records ─► stream ─► the receiver's state
 *                    log held from there on ............................. until it goes on
 *
 * The log behind the checkpoint is kept until the receiver has gone on from there, or it would need
 * another snapshot right away.
 *
 * Large deletions leave work that a checkpoint needs (src/mvcc/sweep.ts). It waits for those that came
 * before it, not for later ones: they may go on for as long as clients like. Later records are left out.
 */

import type { BackendRecord, Clock, Logger } from '../../base/ports.ts'
import type { OutgoingSnapshot, Transport } from '../../peer/ports.ts'
import type { MemberId } from '../../raft/types.ts'
import type { RecordView, StateStore } from '../../storage/ports.ts'
import { ViewEndedError } from '../../storage/transfer-errors.ts'
import { encodeRevisionParts } from '../../mvcc/revision.ts'
import type { Applier, BegunCheckpoint } from '../apply/applier.ts'
import { encodeCheckpoint, type Checkpoint } from '../apply/checkpoint.ts'
import { inBackground } from '../job.ts'
import type { Measure } from '../monitoring/measure.ts'

export interface SnapshotSenderPorts {
  readonly memberId: MemberId
  readonly applier: Applier
  readonly state: StateStore
  readonly transport: Transport
  readonly clock: Clock
  readonly logger: Logger
  readonly measure: Measure
  readonly term: () => number
  /** Bytes of all entries that this process has applied. */
  readonly appliedBytes: () => number
  /** Tells Raft how it went. */
  readonly report: (to: MemberId, ok: boolean) => void
  /** Goes on with the work that sweeps have left until that is so, or it has to pause. */
  readonly sweepUntil: (isReached: () => boolean) => Promise<void>
  /** Whether this member needs no entries that are older than this one. */
  readonly hasGoneOn: (id: MemberId, index: number) => boolean
}

/** How long the log is held for a receiver that has the state and puts it in place. */
const HOLD_AFTER_MS = 600_000
/** But no more of it than this: a leader's memory counts for more than one member's state. */
const HELD_BYTES_MAX = 512 * 1024 * 1024
/** How soon Raft hears of a failure, and tries again: the receiver may be busy with another one. */
const FAILURE_TOLD_AFTER_MS = 1000

export interface SnapshotProgress {
  /** Bytes of records that the transport has passed on. */
  readonly sentBytes: number
  /** About: what the store has in use when it begins. */
  readonly totalBytes: number
}

interface Hold {
  readonly index: number
  /** The size of all entries that had been applied by then. */
  readonly bytes: number
  /** Undefined while the state is being sent. */
  untilMs: number | undefined
  hasFailed: boolean
}

export class SnapshotSender {
  readonly #ports: SnapshotSenderPorts
  readonly #holds = new Map<MemberId, Hold>()
  /** States that are on their way, by the member that gets them. */
  readonly #progress = new Map<MemberId, SnapshotProgress>()
  #stopped = false

  constructor(ports: SnapshotSenderPorts) {
    this.#ports = ports
  }

  /** Entries behind this index are needed; Infinity when nobody needs any. */
  get heldIndex(): number {
    let held = Infinity
    for (const hold of this.#holds.values()) {
      if (this.#isHeld(hold)) held = Math.min(held, hold.index)
    }
    return held
  }

  progressOf(id: MemberId): SnapshotProgress | undefined {
    return this.#progress.get(id)
  }

  send(ids: readonly MemberId[]): void {
    for (const id of ids) inBackground('the sending of a snapshot', this.#send(id))
  }

  /** Called at every heartbeat: lets go of the log where a receiver has gone on, tells of failures. */
  tick(): void {
    const nowMs = this.#ports.clock.nowMs()
    for (const [id, { index, untilMs, hasFailed }] of this.#holds) {
      if (untilMs === undefined) continue
      if (untilMs > nowMs && !this.#ports.hasGoneOn(id, index)) continue
      this.#holds.delete(id)
      if (hasFailed) this.#ports.report(id, false)
    }
  }

  stop(): void {
    this.#stopped = true
  }

  async #send(to: MemberId): Promise<void> {
    const { clock, report } = this.#ports
    if (this.#stopped) return
    const hold = this.#hold(to)
    const ok = await this.#ports.measure(() => this.#stream(to, this.#ports.term()))
    this.#progress.delete(to)
    hold.hasFailed = !ok
    hold.untilMs = clock.nowMs() + (ok ? HOLD_AFTER_MS : FAILURE_TOLD_AFTER_MS)
    if (ok && !this.#stopped) report(to, true)
  }

  /**
   * Whether it has arrived. Not when this member has seen another term before the records could be
   * had: then it speaks for no leader any more, and its state may be about to be replaced.
   */
  async #stream(to: MemberId, term: number): Promise<boolean> {
    const { applier, state, transport, sweepUntil } = this.#ports
    const begun = applier.beginCheckpoint()
    if (!begun.isWhole()) await sweepUntil(begun.isWhole)
    if (this.#stopped || this.#ports.term() !== term || !begun.isWhole()) return false
    try {
      const { records, taken: checkpoint } = await state.exportRecords(() => this.#newest(begun))
      const isCurrent = this.#ports.term() === term
      const ok =
        isCurrent &&
        (await transport.sendSnapshot(to, this.#outgoing(to, term, checkpoint, records)))
      await records.close()
      return ok
    } catch (error) {
      // The state was closed or replaced meanwhile.
      if (error instanceof ViewEndedError) return false
      throw error
    }
  }

  /**
   * The state as it is, where that costs nothing. Or where records that belong to the earlier one may have
   * been compacted away since.
   */
  #newest(begun: BegunCheckpoint): Checkpoint {
    const { applier } = this.#ports
    const checkpoint = begun.finish()
    const isCut = applier.store.compactedRevision !== checkpoint.compactedRevision
    return applier.isSweeping && !isCut ? checkpoint : applier.checkpoint()
  }

  /** A member that is sent another state may still be putting the one before in place. */
  #hold(to: MemberId): Hold {
    const { applier } = this.#ports
    const before = this.#holds.get(to)
    const { index, bytes } =
      before !== undefined && this.#isHeld(before)
        ? before
        : { index: applier.appliedIndex, bytes: this.#ports.appliedBytes() }
    const hold: Hold = { index, bytes, untilMs: undefined, hasFailed: false }
    this.#holds.set(to, hold)
    return hold
  }

  #isHeld({ bytes }: Hold): boolean {
    return this.#ports.appliedBytes() - bytes <= HELD_BYTES_MAX
  }

  #outgoing(
    to: MemberId,
    term: number,
    checkpoint: Checkpoint,
    records: RecordView,
  ): OutgoingSnapshot {
    const { state, memberId, logger } = this.#ports
    const { appliedIndex, appliedTerm, confState } = checkpoint
    const snapshot = { index: appliedIndex, term: appliedTerm, confState }
    const bytes = state.bytesInUse
    logger.info('sending database snapshot', {
      'snapshot-index': appliedIndex,
      'remote-peer-id': to,
      bytes,
    })
    return {
      message: { type: 'MsgSnap', from: memberId, to, term, snapshot },
      checkpoint: encodeCheckpoint(checkpoint),
      bytes,
      records: this.#counted(to, recordsUpTo(checkpoint.revision, records), bytes),
    }
  }

  async *#counted(
    to: MemberId,
    records: AsyncIterable<readonly BackendRecord[]>,
    totalBytes: number,
  ): AsyncGenerator<readonly BackendRecord[], void> {
    let sentBytes = 0
    this.#progress.set(to, { sentBytes, totalBytes })
    for await (const batch of records) {
      // Whoever asks for the next one has passed this one on.
      yield batch
      for (const { key, value } of batch) sentBytes += key.length + value.length
      this.#progress.set(to, { sentBytes, totalBytes })
    }
  }
}

/** Why not all: the receiver would delete the rest, and its log puts the same records again. */
async function* recordsUpTo(
  revision: number,
  records: RecordView,
): AsyncGenerator<readonly BackendRecord[], void> {
  const end = encodeRevisionParts(revision + 1, 0, false)
  for await (const batch of records) {
    const last = batch.at(-1)
    const isWhole = last === undefined || Buffer.compare(last.key, end) < 0
    yield isWhole ? batch : batch.filter(({ key }) => Buffer.compare(key, end) < 0)
  }
}
