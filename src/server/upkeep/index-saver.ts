/**
 * The index saver: keeps an image of the key index on the disk (index-image.ts), so that a start takes
 * time by what has changed since, and not by the size of the store. What it keeps is never needed: a
 * start without it reads every record.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { LeaseTable } from '../../lease/lease-table.ts'
import type { Store } from '../../mvcc/store.ts'
import type { StateStore } from '../../storage/ports.ts'
import { imageOf, OutdatedImageError } from '../snapshot/index-image.ts'
import type { Snapshotter } from './snapshotter.ts'

/** A smaller store is read in no time. */
const RECORDS_MIN = 100_000
/** An image is made among writes when this part of the store has changed: it costs by all of it. */
const CHANGED_PART = 1 / 4
/** An image is made between writes when this part has changed. */
const IDLE_PART = 1 / 100
/** An image made among writes is followed by a rest of so many times as long as it took. */
const REST = 50
/** After a failure, of the disk mostly. */
const FAILURE_REST_MS = 60_000
/** The image of a larger store takes longer than a stop may. */
const STOP_KEYS_MAX = 1_000_000

export interface IndexSaverPorts {
  readonly store: Store
  readonly leases: LeaseTable
  readonly state: StateStore
  readonly snapshotter: Snapshotter
  readonly clock: Clock
  readonly logger: Logger
}

export class IndexSaver {
  readonly #ports: IndexSaverPorts
  readonly #recordsMin: number
  /** What the last image goes with. */
  #savedRecords: number
  #compactedRevision: number
  #restUntilMs: number
  #failedUntilMs: number
  /** At the last tick. */
  #revision: number
  #running: Promise<void> | undefined
  #isPaused: boolean

  /** `savedRecords`: how many the image has that this start has found. */
  constructor(ports: IndexSaverPorts, savedRecords: number | undefined, recordsMin = RECORDS_MIN) {
    const { currentRevision, compactedRevision } = ports.store
    this.#ports = ports
    this.#recordsMin = recordsMin
    this.#savedRecords = savedRecords ?? -Infinity
    this.#compactedRevision = compactedRevision
    this.#restUntilMs = 0
    this.#failedUntilMs = 0
    this.#revision = currentRevision
    this.#running = undefined
    this.#isPaused = false
  }

  /** Called at every heartbeat. */
  tick(): void {
    const { store, clock } = this.#ports
    const isIdle = store.currentRevision === this.#revision
    this.#revision = store.currentRevision
    if (this.#running !== undefined || this.#isPaused) return
    if (clock.nowMs() < (isIdle ? this.#failedUntilMs : this.#restUntilMs)) return
    const isDue = isIdle ? this.#lacksSome() : this.#lacks(this.#recordsMin, CHANGED_PART)
    if (isDue) this.#running = this.#save().finally(() => (this.#running = undefined))
  }

  /** Resolves when no image is being made. */
  async idle(): Promise<void> {
    await this.#running
  }

  /** Resolves when no image is being made, and none will be until `resume`. */
  pause(): Promise<void> {
    this.#isPaused = true
    return this.idle()
  }

  /** Another state is there, without an image. */
  resume(): void {
    this.#savedRecords = -Infinity
    this.#isPaused = false
  }

  /** The last image, of a store that does not change any more. */
  async finish(): Promise<void> {
    await this.pause()
    this.#isPaused = false
    const { keyCount } = this.#ports.store
    if (keyCount <= STOP_KEYS_MAX && this.#lacksSome()) await this.#save()
  }

  #lacksSome(): boolean {
    return this.#lacks(this.#recordsMin / 10, IDLE_PART)
  }

  /** Whether a start would read so many records and this part of the store, or all of it. */
  #lacks(records: number, part: number): boolean {
    const { store, state } = this.#ports
    const { compactedRevision, finishedCompactRevision } = store
    if (state.recordsInUse < this.#recordsMin) return false
    if (finishedCompactRevision !== compactedRevision || store.hasSwept) return false
    return (
      compactedRevision !== this.#compactedRevision ||
      state.recordsInUse - this.#savedRecords >= Math.max(records, store.keyCount * part)
    )
  }

  async #save(): Promise<void> {
    const { store, state, clock, logger } = this.#ports
    const startMs = clock.nowMs()
    const { currentRevision: revision, compactedRevision } = store
    const { recordsInUse } = state
    try {
      await state.saveIndex(this.#settled())
      this.#savedRecords = recordsInUse
      this.#compactedRevision = compactedRevision
      logger.info('saved the key index', {
        revision,
        'took-ms': Math.round(clock.nowMs() - startMs),
      })
    } catch (error) {
      if (!(error instanceof OutdatedImageError)) {
        const reason = reasonOf(error)
        logger.warn('cannot save the key index: the next start takes longer', { error: reason })
        this.#failedUntilMs = clock.nowMs() + FAILURE_REST_MS
      }
    }
    const nowMs = clock.nowMs()
    this.#restUntilMs = Math.max(nowMs + REST * (nowMs - startMs), this.#failedUntilMs)
  }

  /** It takes its place when the checkpoint beside it has all that is in it. */
  async *#settled(): AsyncGenerator<Uint8Array> {
    const { store, leases, state, snapshotter } = this.#ports
    for await (const block of imageOf(store, leases, state)) {
      if (this.#isPaused) throw new OutdatedImageError('another state takes the place of this one')
      yield block
    }
    await snapshotter.take()
  }
}
