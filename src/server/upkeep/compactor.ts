/**
 * The compactor: removes compacted history from disk, in slices, in the background.
 *
 * A compaction takes effect for readers the moment it is applied. Its records may go only once a
 * checkpoint that knows of it is durable: replay from an older one would need the versions that
 * the cut removes, to give keys the same create_revision and version again.
 *
 * While records are read in a scan or an export, none is deleted. LevelDB keeps both entries of a
 * record that was deleted beside an open snapshot, and when they end up in two tables of a level, it
 * may move the deletion down alone: the record is back, for good if the deletion is then dropped
 * (google/leveldb issue 320, mended after the version that Node's package has).
 */

import type { Clock, Logger } from '../../base/ports.ts'
import type { Store } from '../../mvcc/store.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { Snapshotter } from './snapshotter.ts'
import { Job } from '../job.ts'
import { delay, nextTurnWithRoom } from '../turn.ts'

/** Keys looked at and records deleted in one slice: about half a millisecond of work. */
const SLICE_WORK = 100
/** How soon a cut that waits for the end of a read can be stopped. */
const READ_RETRY_MS = 100
/** How often a cut looks again whether what holds it up has ended. */
const BLOCKED_RETRY_MS = 10

export class Compactor {
  readonly #store: Store
  readonly #state: Pick<StateStore, 'isRead' | 'readsEnded' | 'pendingBytes' | 'flushBatch'>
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
    state: Pick<StateStore, 'isRead' | 'readsEnded' | 'pendingBytes' | 'flushBatch'>,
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

  /** Starts cutting what is due, at start-up or after a compaction was applied. */
  schedule(): void {
    this.#job.schedule()
  }

  /** Resolves when everything compacted so far is gone from the store. */
  async finished(): Promise<void> {
    const revision = this.#store.compactedRevision
    while (this.#store.finishedCompactRevision < revision && !this.#job.isStopped) {
      await (this.#job.isHalted ? delay(BLOCKED_RETRY_MS) : this.#job.run())
    }
  }

  /** Resolves when nothing is being cut, and nothing will be until `resume`. */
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
    for (;;) {
      if (this.#job.isHalted) return
      if (this.#state.isRead) {
        await this.#state.readsEnded(READ_RETRY_MS)
        continue
      }
      const step = compaction.step(SLICE_WORK)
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
