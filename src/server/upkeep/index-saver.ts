/**
 * Keeps an image of the key index on disk (index-image.ts), so that startup time depends on the
 * changes since then and not on the size of the store. The image is optional: without it, startup
 * reads every record.
 *
 * Keys keep changing while the index is saved, so a start replays the records after the revision at
 * which saving began, and then repeats any unfinished index compaction. It ignores the file if the
 * checkpoint records a later one as finished, because the tombstones that it would need may be
 * gone. So an index compaction saves the index before it finishes. If it cannot, because the disk
 * is full or a large deletion is being written, it finishes anyway, and the save follows later.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { LeaseTable } from '../../lease/lease-table.ts'
import type { Store } from '../../mvcc/store.ts'
import type { StateStore } from '../../storage/ports.ts'
import { imageOf, OutdatedImageError } from '../snapshot/index-image.ts'
import type { Snapshotter } from './snapshotter.ts'

/** A smaller store loads quickly without an image. */
const RECORDS_MIN = 100_000
/** Under write load, save once this fraction has changed, since a save covers the whole index. */
const CHANGED_PART = 1 / 4
/** When idle, save once this fraction has changed. */
const IDLE_PART = 1 / 100
/** Under write load, wait this many times the duration of the last save before the next. */
const REST = 50
/** The wait after a failure, which is usually a disk error. */
const FAILURE_REST_MS = 60_000
/** Saving a larger index would delay shutdown too long. */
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
  /** The record count and compacted revision of the last image. */
  #savedRecords: number
  #compactedRevision: number | undefined
  #restUntilMs: number
  #failedUntilMs: number
  /** The store's revision at the last tick. */
  #revision: number
  #running: Promise<void> | undefined
  #isPaused: boolean

  /** `savedRecords` is the record count of the image found at startup, if any. */
  constructor(ports: IndexSaverPorts, savedRecords: number | undefined, recordsMin = RECORDS_MIN) {
    const { currentRevision, finishedCompactRevision } = ports.store
    this.#ports = ports
    this.#recordsMin = recordsMin
    this.#savedRecords = savedRecords ?? -Infinity
    this.#compactedRevision = finishedCompactRevision
    this.#restUntilMs = 0
    this.#failedUntilMs = 0
    this.#revision = currentRevision
    this.#running = undefined
    this.#isPaused = false
  }

  /** Runs on every heartbeat. */
  tick(): void {
    const { store, clock } = this.#ports
    const isIdle = store.currentRevision === this.#revision
    this.#revision = store.currentRevision
    if (this.#running !== undefined || this.#isPaused) return
    if (clock.nowMs() < (isIdle ? this.#failedUntilMs : this.#restUntilMs)) return
    const isDue = isIdle ? this.#lacksSome() : this.#lacks(this.#recordsMin, CHANGED_PART)
    if (isDue) this.#begin()
  }

  /**
   * Saves the index after a complete index compaction, whose finish outdates the last image. It
   * needs no rest, because the compaction has just taken longer for the same keys.
   */
  async saveAfterCompaction(isCancelled: () => boolean): Promise<void> {
    const { state, clock } = this.#ports
    await this.idle()
    if (this.#isPaused || clock.nowMs() < this.#failedUntilMs) return
    if (state.recordsInUse >= this.#recordsMin) this.#begin(isCancelled)
    await this.idle()
  }

  /** Resolves once no save is running. */
  async idle(): Promise<void> {
    await this.#running
  }

  /** Resolves once no save is running. None starts until `resume`. */
  pause(): Promise<void> {
    this.#isPaused = true
    return this.idle()
  }

  /** Resumes after a snapshot was installed, which leaves no valid image. */
  resume(): void {
    this.#savedRecords = -Infinity
    this.#isPaused = false
  }

  /** Saves a final image at shutdown, once the store has stopped changing. */
  async finish(): Promise<void> {
    await this.pause()
    this.#isPaused = false
    const { keyCount } = this.#ports.store
    if (keyCount <= STOP_KEYS_MAX && this.#lacksSome()) await this.#save()
  }

  #lacksSome(): boolean {
    return this.#lacks(this.#recordsMin / 10, IDLE_PART)
  }

  /** Whether the image is invalid, or lacks at least `records` records and `part` of the store. */
  #lacks(records: number, part: number): boolean {
    const { store, state } = this.#ports
    const { compactedRevision, finishedCompactRevision } = store
    if (state.recordsInUse < this.#recordsMin) return false
    if (finishedCompactRevision !== compactedRevision || store.hasPendingSweeps) return false
    return (
      compactedRevision !== this.#compactedRevision ||
      state.recordsInUse - this.#savedRecords >= Math.max(records, store.keyCount * part)
    )
  }

  #begin(isCancelled?: () => boolean): void {
    this.#running = this.#save(isCancelled).finally(() => (this.#running = undefined))
  }

  async #save(isCancelled = (): boolean => false): Promise<void> {
    const { store, state, clock, logger } = this.#ports
    const startMs = clock.nowMs()
    const { currentRevision: revision, completeCompactRevision: compactedRevision } = store
    const { recordsInUse } = state
    try {
      await state.saveIndex(this.#settled(isCancelled))
      this.#savedRecords = recordsInUse
      this.#compactedRevision = compactedRevision
      logger.info('saved the key index', {
        revision,
        'took-ms': Math.round(clock.nowMs() - startMs),
      })
    } catch (error) {
      if (!(error instanceof OutdatedImageError)) {
        const reason = reasonOf(error)
        logger.warn('cannot save the key index: the next startup will be slower', { error: reason })
        this.#failedUntilMs = clock.nowMs() + FAILURE_REST_MS
      }
    }
    const nowMs = clock.nowMs()
    this.#restUntilMs = Math.max(nowMs + REST * (nowMs - startMs), this.#failedUntilMs)
  }

  /** Yields the image, then takes a checkpoint that covers it, before the image is committed. */
  async *#settled(isCancelled: () => boolean): AsyncGenerator<Uint8Array> {
    const { store, leases, state, snapshotter } = this.#ports
    for await (const block of imageOf(store, leases, state)) {
      if (this.#isPaused || isCancelled()) throw new OutdatedImageError('the save was cancelled')
      yield block
    }
    await snapshotter.take()
  }
}
