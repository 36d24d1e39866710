/**
 * Removes compacted history from disk, in slices, in the background.
 *
 * A compaction affects readers as soon as it is applied, but its records may be deleted only once a
 * checkpoint that includes it is durable. Replay from an older checkpoint would need the removed
 * versions to give keys the same create_revision and version.
 *
 * No record is deleted while a read holds a snapshot of LevelDB, which then keeps both a record
 * and its deletion. If they end up in two tables of one level, it may move only the deletion
 * down, and the record reappears, permanently if the deletion is then dropped (google/leveldb issue
 * 320, fixed after the version in Node's package). An export holds one only while it starts.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import type { Store } from '../../mvcc/store.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { Snapshotter } from './snapshotter.ts'
import { Job } from '../job.ts'
import { delay, nextTurnWithRoom } from '../turn.ts'

/** Keys visited and records deleted per slice: about half a millisecond of work. */
const SLICE_WORK = 100
/**
 * A busy turn adds more records than that, so history would grow despite the compactions. A slice
 * therefore grows with the records added since the last one. Each needs a visit and a deletion.
 */
const WORK_PER_NEW_RECORD = 3
const SLICE_WORK_MAX = 5000
/** How often a cut that is waiting for reads checks whether it should stop. */
const READ_RETRY_MS = 100
/** How often a blocked cut checks whether it can continue. */
const BLOCKED_RETRY_MS = 10

type CompactedState = Pick<
  StateStore,
  'hasOpenReads' | 'readsEnded' | 'pendingBytes' | 'flushBatch' | 'recordsInUse'
>

export class Compactor {
  readonly #store: Store
  readonly #state: CompactedState
  readonly #snapshotter: Snapshotter
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #onFinished: (tookMs: number, records: number) => void
  readonly #job = new Job(
    'the compaction',
    () => this.#run(),
    () => this.#isDue(),
  )

  constructor(
    store: Store,
    state: CompactedState,
    snapshotter: Snapshotter,
    clock: Clock,
    logger: Logger,
    onFinished: (tookMs: number, records: number) => void = () => undefined,
  ) {
    this.#store = store
    this.#state = state
    this.#snapshotter = snapshotter
    this.#clock = clock
    this.#logger = logger
    this.#onFinished = onFinished
  }

  /** Starts any pending cut. Called at startup and after a compaction is applied. */
  schedule(): void {
    this.#job.schedule()
  }

  /** Resolves once everything compacted so far has been deleted from the store. */
  async finished(): Promise<void> {
    const revision = this.#store.compactedRevision
    while (this.#store.finishedCompactRevision < revision && !this.#job.isStopped) {
      await (this.#job.isHalted ? delay(BLOCKED_RETRY_MS) : this.#job.run())
    }
  }

  /** Resolves once no cut is running. None starts until `resume`. */
  pause(): Promise<void> {
    return this.#job.pause()
  }

  resume(): void {
    this.#job.resume()
  }

  stop(): Promise<void> {
    return this.#job.stop()
  }

  #isDue(): boolean {
    return this.#store.finishedCompactRevision < this.#store.compactedRevision
  }

  async #run(): Promise<void> {
    const startMs = this.#clock.nowMs()
    const revision = this.#store.compactedRevision
    await this.#snapshotter.take()
    const compaction = this.#store.compaction(revision)
    if (compaction === undefined) return
    let knownRecords = this.#state.recordsInUse
    for (;;) {
      if (this.#job.isHalted) return
      if (this.#state.hasOpenReads) {
        await this.#state.readsEnded(READ_RETRY_MS)
        continue
      }
      const step = compaction.step(sliceWork(this.#state.recordsInUse - knownRecords))
      knownRecords = this.#state.recordsInUse
      if (step === 'done') break
      if (step === 'barrier') {
        await this.#snapshotter.barrier()
        compaction.barrierPassed()
      } else {
        await (step === 'blocked' ? delay(BLOCKED_RETRY_MS) : nextTurnWithRoom(this.#state))
      }
    }
    const tookMs = this.#clock.nowMs() - startMs
    this.#onFinished(tookMs, compaction.deletedCount)
    this.#logger.info('finished scheduled compaction', {
      'compact-revision': revision,
      'took-ms': Math.round(tookMs),
    })
  }
}

function sliceWork(newRecords: number): number {
  return Math.min(Math.max(SLICE_WORK, WORK_PER_NEW_RECORD * newRecords), SLICE_WORK_MAX)
}
