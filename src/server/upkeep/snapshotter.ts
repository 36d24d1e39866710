/**
 * Takes a checkpoint every `--snapshot-count` entries, or sooner if they are large, so that
 * startup has a bounded log to read and replay.
 */

import type { Logger } from '../../base/ports.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { Applier } from '../apply/applier.ts'
import { encodeCheckpoint, type Checkpoint } from '../apply/checkpoint.ts'
import { Job } from '../job.ts'
import { unmeasured, type Measure } from '../monitoring/measure.ts'
import { StampSaver } from '../snapshot/saved-stamps.ts'
import { encodeInSlices, needsSlices } from './checkpoint-slices.ts'
import { Sweeper } from './sweeper.ts'

export interface SnapshotterOptions {
  /** Applied entries between two checkpoints. */
  readonly snapshotCount: number
  /** Bytes of entries between two checkpoints. */
  readonly checkpointBytes: number
  /** This member was removed, but the others may still need it. */
  readonly isLeaving: () => boolean
}

export class Snapshotter {
  readonly #applier: Applier
  readonly #state: StateStore
  readonly #onDurable: (index: number) => Promise<void>
  readonly #options: SnapshotterOptions
  readonly #logger: Logger
  readonly #sweeper: Sweeper
  readonly #measure: Measure
  readonly #stampSaver: StampSaver
  /** The applied index of the last checkpoint on disk. */
  #durableIndex: number
  /** The size of all entries applied by this process. */
  #appliedBytes = 0
  /** The part of `#appliedBytes` that the last checkpoint covers. */
  #durableBytes = 0
  readonly #job = new Job(
    'the checkpoint',
    () => this.#save(),
    () => this.#isDue(),
  )

  constructor(
    applier: Applier,
    state: StateStore,
    onDurable: (index: number) => Promise<void>,
    options: SnapshotterOptions,
    logger: Logger,
    measure: Measure = unmeasured,
    sweeper = new Sweeper(applier, state),
  ) {
    this.#applier = applier
    this.#sweeper = sweeper
    this.#state = state
    this.#onDurable = onDurable
    this.#options = options
    this.#logger = logger
    this.#measure = measure
    this.#stampSaver = new StampSaver(applier.stamps, state.stamps, logger)
    this.#durableIndex = applier.appliedIndex
  }

  /** Called for every applied entry. */
  onEntry(bytes: number): void {
    this.#appliedBytes += bytes
  }

  onApplied(): void {
    this.#job.schedule()
  }

  /** Called after a snapshot was installed, which comes with its own checkpoint. */
  onInstalled(): void {
    this.#durableIndex = this.#applier.appliedIndex
    this.#durableBytes = this.#appliedBytes
  }

  /** Resolves when a checkpoint at the current applied index or later is on disk. */
  async take(): Promise<void> {
    const index = this.#applier.appliedIndex
    while (this.#durableIndex < index) await this.#job.run()
  }

  /** Resolves when a checkpoint that began after this call is on disk, even without new entries. */
  async barrier(): Promise<void> {
    await this.#job.idle()
    await this.#job.run()
  }

  /** Resolves once no checkpoint is running. None is scheduled until `resume`. */
  pause(): Promise<void> {
    return this.#job.pause()
  }

  resume(): void {
    this.#job.resume()
  }

  #isDue(): boolean {
    const entries = this.#applier.appliedIndex - this.#durableIndex
    const bytes = this.#appliedBytes - this.#durableBytes
    return entries >= this.#options.snapshotCount || bytes >= this.#options.checkpointBytes
  }

  #recordCount(): Pick<Checkpoint, 'recordCount'> {
    const { store } = this.#applier
    if (store.finishedCompactRevision < store.compactedRevision) return {}
    return { recordCount: this.#state.recordsInUse + store.unwrittenDeletions }
  }

  async #save(): Promise<void> {
    const index = this.#applier.appliedIndex
    const bytes = this.#appliedBytes
    const pending = this.#applier.beginCheckpoint()
    const count = this.#recordCount()
    if (!pending.isReady()) await this.#sweeper.until(pending.isReady)
    const checkpoint = {
      ...pending.finish(),
      ...count,
      ...(this.#options.isLeaving() && { leaving: true }),
    }
    const { stamps } = this.#applier
    stamps.compact(checkpoint.compactedRevision)
    if (stamps.lastRevision > 0) await this.#stampSaver.save()
    const encoded = needsSlices(checkpoint)
      ? await encodeInSlices(checkpoint)
      : encodeCheckpoint(checkpoint)
    await this.#measure(() => this.#state.saveCheckpoint(encoded))
    this.#durableIndex = index
    this.#durableBytes = bytes
    this.#logger.info('saved snapshot', {
      'snapshot-index': checkpoint.appliedIndex,
      revision: checkpoint.revision,
    })
    await this.#onDurable(index)
  }
}
