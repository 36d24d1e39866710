/**
 * Takes a checkpoint every `--snapshot-count` entries, or sooner if they are large, and compacts the
 * log before it, so that startup has a bounded log to read and replay.
 *
 * Invariant: the log is never compacted beyond the durable checkpoint.
 */

import type { Logger } from '../../base/ports.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { Applier } from '../apply/applier.ts'
import { encodeCheckpoint } from '../apply/checkpoint.ts'
import { Job } from '../job.ts'
import { unmeasured, type Measure } from '../monitoring/measure.ts'
import { StampSaver } from '../snapshot/saved-stamps.ts'
import { encodeInSlices, needsSlices } from './checkpoint-slices.ts'
import { Sweeper } from './sweeper.ts'

/** There are at most this many marks in `checkpointBytes` of entries, so idle compactions add none. */
const MARKS = 8

/** A checkpoint on disk, and the total bytes of entries applied by then. */
interface Mark {
  readonly index: number
  readonly bytes: number
}

export interface SnapshotterOptions {
  /** Applied entries between two checkpoints. */
  readonly snapshotCount: number
  /** Bytes of entries between two checkpoints. About as many are kept before one, at most. */
  readonly checkpointBytes: number
  /** Entries kept before a checkpoint, so that a slow member can catch up from the log. */
  readonly catchUpEntries: number
  /** A member that is receiving a snapshot needs the entries after this index. */
  readonly heldIndex: () => number
  /** This member was removed, but the others may still need it. */
  readonly isLeaving: () => boolean
}

export class Snapshotter {
  readonly #applier: Applier
  readonly #state: StateStore
  readonly #compactLog: (index: number) => Promise<void>
  readonly #options: SnapshotterOptions
  readonly #logger: Logger
  readonly #sweeper: Sweeper
  readonly #measure: Measure
  readonly #stampSaver: StampSaver
  #durableIndex: number
  /** The size of all entries applied by this process. */
  #appliedBytes = 0
  /** The part of `#appliedBytes` that the last checkpoint covers. */
  #durableBytes = 0
  /** Checkpoints up to which the log may be compacted; oldest first. */
  #marks: Mark[] = []
  readonly #job = new Job(
    'the checkpoint',
    () => this.#save(),
    () => this.#isDue(),
  )

  constructor(
    applier: Applier,
    state: StateStore,
    compactLog: (index: number) => Promise<void>,
    options: SnapshotterOptions,
    logger: Logger,
    measure: Measure = unmeasured,
    sweeper = new Sweeper(applier, state),
  ) {
    this.#applier = applier
    this.#sweeper = sweeper
    this.#state = state
    this.#compactLog = compactLog
    this.#options = options
    this.#logger = logger
    this.#measure = measure
    this.#stampSaver = new StampSaver(applier.stamps, state.stamps, logger)
    this.#durableIndex = applier.appliedIndex
  }

  /** Bytes of all entries that this process has applied. */
  get appliedBytes(): number {
    return this.#appliedBytes
  }

  /** The applied index of the last checkpoint on disk. */
  get durableIndex(): number {
    return this.#durableIndex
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
    this.#marks = []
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

  async #save(): Promise<void> {
    const mark = { index: this.#applier.appliedIndex, bytes: this.#appliedBytes }
    const pending = this.#applier.beginCheckpoint()
    if (!pending.isReady()) await this.#sweeper.until(pending.isReady)
    const checkpoint = { ...pending.finish(), ...(this.#options.isLeaving() && { leaving: true }) }
    const { stamps } = this.#applier
    stamps.compact(checkpoint.compactedRevision)
    if (stamps.lastRevision > 0) await this.#stampSaver.save()
    const encoded = needsSlices(checkpoint)
      ? await encodeInSlices(checkpoint)
      : encodeCheckpoint(checkpoint)
    await this.#measure(() => this.#state.saveCheckpoint(encoded))
    this.#durableIndex = mark.index
    this.#durableBytes = mark.bytes
    this.#logger.info('saved snapshot', {
      'snapshot-index': checkpoint.appliedIndex,
      revision: checkpoint.revision,
    })
    const last = this.#marks.at(-1)
    const { catchUpEntries, checkpointBytes, heldIndex } = this.#options
    const isApart = last === undefined || mark.bytes - last.bytes >= checkpointBytes / MARKS
    if (isApart) this.#marks.push(mark)
    const compactIndex = Math.min(
      Math.max(mark.index - catchUpEntries, this.#indexBeforeCatchUpBytes(mark)),
      heldIndex(),
    )
    if (compactIndex > 0) await this.#compactLog(compactIndex)
  }

  /** Returns the newest mark with `checkpointBytes` of entries after it, or 0. Drops older marks. */
  #indexBeforeCatchUpBytes({ bytes }: Mark): number {
    const at = this.#marks.findLastIndex(
      (mark) => bytes - mark.bytes >= this.#options.checkpointBytes,
    )
    if (at > 0) this.#marks = this.#marks.slice(at)
    return at === -1 ? 0 : (this.#marks[0]?.index ?? 0)
  }
}
