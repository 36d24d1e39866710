/**
 * The work on a member's store that no client waits for: checkpoints, the removal of old history, what
 * sweeps leave, an image of the index for the next start, and history for watchers that are behind.
 */

import type { WatchHub } from '../../mvcc/watch-hub.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { Applier } from '../apply/applier.ts'
import { Compactor } from './compactor.ts'
import type { ServerOptions } from '../../config/server-options.ts'
import type { DiskMetrics } from '../monitoring/disk-metrics.ts'
import { WatchFeeder } from './watch-feeder.ts'
import { IndexSaver } from './index-saver.ts'
import { Snapshotter } from './snapshotter.ts'
import { Sweeper } from './sweeper.ts'

export interface UpkeepPorts {
  readonly applier: Applier
  readonly state: StateStore
  readonly watchHub: WatchHub
  readonly metrics: DiskMetrics
  readonly compactLog: (index: number) => Promise<void>
  /** Entries behind this index are needed, by a member that is being sent a snapshot. */
  readonly heldIndex: () => number
  /** How many records the saved index has that this start has found. */
  readonly savedRecords: number | undefined
}

export class Upkeep {
  readonly sweeper: Sweeper
  readonly snapshotter: Snapshotter
  readonly compactor: Compactor
  readonly #indexSaver: IndexSaver
  readonly #watchFeeder: WatchFeeder
  readonly #watchHub: WatchHub

  constructor(ports: UpkeepPorts, options: ServerOptions) {
    const { applier, state, watchHub, metrics, compactLog, heldIndex, savedRecords } = ports
    const { store, leases } = applier
    const { clock, logger, snapshotCount, snapshotCatchUpEntries: catchUpEntries } = options
    this.#watchHub = watchHub
    this.sweeper = new Sweeper(applier, state, watchHub)
    this.#watchFeeder = new WatchFeeder(watchHub, () => this.sweeper.finished())
    const snapshotter = new Snapshotter(
      applier,
      state,
      compactLog,
      { snapshotCount, catchUpEntries, heldIndex },
      logger,
      metrics.measureCheckpoint(clock),
      this.sweeper,
    )
    this.snapshotter = snapshotter
    this.compactor = new Compactor(store, state, snapshotter, clock, logger, (tookMs, records) =>
      metrics.onCompacted(tookMs, records),
    )
    this.#indexSaver = new IndexSaver(
      { store, leases, state, snapshotter, clock, logger },
      savedRecords,
      options.indexSavedFrom,
    )
  }

  /** Entries have been applied. */
  onAdvanced(): void {
    this.sweeper.schedule()
    this.snapshotter.onApplied()
    this.compactor.schedule()
  }

  /** Called at every heartbeat. */
  tick(): void {
    this.#indexSaver.tick()
  }

  /** Resolves when nothing works on the store, and nothing will until `onInstalled`. */
  async pause(): Promise<void> {
    await Promise.all([this.compactor.pause(), this.#watchFeeder.pause(), this.#indexSaver.pause()])
    await this.snapshotter.pause()
    await this.sweeper.pause()
    this.#watchHub.endLate()
  }

  /** Another member's state was put in place of this one's. */
  onInstalled(): void {
    this.snapshotter.onInstalled()
    this.snapshotter.resume()
    this.sweeper.resume()
    this.#watchFeeder.resume()
    this.compactor.resume()
    this.#indexSaver.resume()
  }

  /** Only what `finish` does is still to come. */
  async stop(): Promise<void> {
    await this.#watchFeeder.stop()
    await this.compactor.stop()
    await this.sweeper.pause()
  }

  /** When nothing is applied any more: a last checkpoint and a last image make the next start short. */
  async finish(): Promise<void> {
    await this.snapshotter.take()
    await this.#indexSaver.finish()
    await this.snapshotter.pause()
  }
}
