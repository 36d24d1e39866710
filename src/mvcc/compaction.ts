/**
 * The physical half of a compaction, called the cut. It walks the key index in slices, and removes
 * from the index and the backend every revision that reads at or after the target do not need. It
 * may be abandoned at any point, even by a crash; the next start resumes it.
 *
 * Records are deleted in two passes, because a crash may lose any subset of the unsynced deletes.
 * If a tombstone were deleted and the put before it were not, the key would come back:
 *
 *     k: put@5  deleted@8   compacted at 9   ──crash──►   put@5        alive again?
 *
 * So the puts are deleted first, a barrier makes that durable, and the tombstones are deleted last.
 */

import { EMPTY_KEY, type Key } from '../base/key.ts'
import type { Backend } from '../base/ports.ts'
import { Leftovers } from './leftovers.ts'
import type { TreeIndex } from './tree-index.ts'

/** 'barrier': make all deletes so far durable, then call `barrierPassed` and continue. */
export type CompactionStep = 'progress' | 'done' | 'blocked' | 'barrier'

export interface CompactionHost {
  /** Whether a pin below `revision` blocks the cut. */
  isPinnedBelow(revision: number): boolean
  onCutBegun(revision: number): void
  onCutFinished(revision: number): void
}

export class Compaction {
  /** History below this revision is removed. */
  readonly revision: number
  readonly #index: TreeIndex
  readonly #backend: Backend
  #host: CompactionHost
  /** Where the index walk resumes; undefined after the last key. */
  #next: Key | undefined
  /** One key may have very many. */
  #leftovers: Leftovers
  #hasPassedBarrier: boolean
  #isDone: boolean
  #deletedCount: number

  constructor(revision: number, index: TreeIndex, backend: Backend, host: CompactionHost) {
    this.revision = revision
    this.#index = index
    this.#backend = backend
    this.#host = host
    this.#next = EMPTY_KEY
    this.#leftovers = new Leftovers()
    this.#hasPassedBarrier = false
    this.#isDone = false
    this.#deletedCount = 0
  }

  /** Resumes a cut after a restore, which has already cut the index. */
  static rest(
    revision: number,
    leftovers: Leftovers,
    index: TreeIndex,
    backend: Backend,
    host: CompactionHost,
  ): Compaction {
    const compaction = new Compaction(revision, index, backend, host)
    compaction.#next = undefined
    compaction.#leftovers = leftovers
    return compaction
  }

  /** The number of records deleted so far. */
  get deletedCount(): number {
    return this.#deletedCount
  }

  /** Whether a pin blocks the compaction. It can continue once the pin is released. */
  get blocked(): boolean {
    return !this.#isDone && this.#host.isPinnedBelow(this.revision)
  }

  /**
   * Visits or deletes about `maxWork` keys and records. Returns 'done' when it has finished or the
   * state was replaced; further calls do nothing.
   */
  step(maxWork: number): CompactionStep {
    if (this.#isDone) return 'done'
    if (this.blocked) return 'blocked'
    this.#host.onCutBegun(this.revision)
    const { puts, tombstones } = this.#leftovers
    if (!puts.isEmpty) this.#deletedCount += puts.deleteFrom(this.#backend, maxWork)
    else if (this.#next !== undefined) this.#cutIndex(this.#next, maxWork)
    else if (this.#hasPassedBarrier)
      this.#deletedCount += tombstones.deleteFrom(this.#backend, maxWork)
    if (this.#next !== undefined || !puts.isEmpty) return 'progress'
    if (!tombstones.isEmpty) return this.#hasPassedBarrier ? 'progress' : 'barrier'
    this.#isDone = true
    this.#host.onCutFinished(this.revision)
    return 'done'
  }

  /** Reports that all deletes made before `step` returned 'barrier' are durable. */
  barrierPassed(): void {
    this.#hasPassedBarrier = true
  }

  /** Moves the compaction to the store that adopted its state. */
  handOver(host: CompactionHost): void {
    this.#host = host
  }

  /** Cancels the compaction because the state was replaced; `step` then returns 'done'. */
  supersede(): void {
    this.#isDone = true
  }

  #cutIndex(start: Key, maxWork: number): void {
    this.#next = this.#index.cut(start, this.revision, maxWork, (main, sub, tombstone) =>
      this.#leftovers.add(main, sub, tombstone),
    )
  }
}
