/**
 * The index compaction, which is the second half of a compaction. It walks the key index in slices,
 * and removes from the index and the backend every revision that reads at or after the target do
 * not need. It may be abandoned at any point, even by a crash; the next start resumes it.
 */

import { assert } from '../base/assert.ts'
import { EMPTY_KEY, type Key } from '../base/key.ts'
import type { Backend } from '../base/ports.ts'
import { Leftovers, type OnDiscarded } from './leftovers.ts'
import type { TreeIndex } from './tree-index.ts'

export type CompactionStep = 'progress' | 'done' | 'blocked'

export interface CompactionHost {
  /** Whether a pin below `revision` blocks the index compaction. */
  isPinnedBelow(revision: number): boolean
  onBegun(revision: number): void
  discardListener(): OnDiscarded | undefined
  onFinished(revision: number): void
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
  #isDone: boolean
  #deletedCount: number

  constructor(revision: number, index: TreeIndex, backend: Backend, host: CompactionHost) {
    this.revision = revision
    this.#index = index
    this.#backend = backend
    this.#host = host
    this.#next = EMPTY_KEY
    this.#leftovers = new Leftovers()
    this.#isDone = false
    this.#deletedCount = 0
  }

  /** Resumes after a restore, which has already compacted the index. */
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

  /** The number of records discarded so far. */
  get deletedCount(): number {
    return this.#deletedCount
  }

  /** Whether a pin blocks the compaction. It can continue once the pin is released. */
  get blocked(): boolean {
    return !this.#isDone && this.#host.isPinnedBelow(this.revision)
  }

  get hasLeftovers(): boolean {
    return !this.#leftovers.isEmpty
  }

  /** Whether nothing is left to visit or discard. */
  get isComplete(): boolean {
    return this.#next === undefined && this.#leftovers.isEmpty
  }

  /**
   * Visits or discards about `maxWork` keys and records. Returns 'done' when it is complete or the
   * state was replaced; further calls do nothing. Discarding a record may read it from disk, so
   * `isLate` can end the step early.
   */
  advance(maxWork: number, isLate = (): boolean => false): CompactionStep {
    if (this.#isDone) return 'done'
    if (this.blocked) return 'blocked'
    this.#host.onBegun(this.revision)
    const leftovers = this.#leftovers
    if (!leftovers.isEmpty)
      this.#deletedCount += leftovers.discardFrom(
        this.#backend,
        maxWork,
        isLate,
        this.#host.discardListener(),
      )
    else if (this.#next !== undefined) this.#compactIndex(this.#next, maxWork)
    return this.isComplete ? 'done' : 'progress'
  }

  /** Marks a complete index compaction as finished, which later checkpoints record. */
  finish(): void {
    if (this.#isDone) return
    assert(this.isComplete, 'only a complete index compaction is finished')
    this.#isDone = true
    this.#host.onFinished(this.revision)
  }

  /** Like `advance`, but finishes the index compaction as soon as it is complete. */
  step(maxWork: number, isLate?: () => boolean): CompactionStep {
    const step = this.advance(maxWork, isLate)
    if (step === 'done') this.finish()
    return step
  }

  /** Moves the compaction to the store that adopted its state. */
  handOver(host: CompactionHost): void {
    this.#host = host
  }

  /** Cancels the compaction because the state was replaced; `step` then returns 'done'. */
  supersede(): void {
    this.#isDone = true
  }

  #compactIndex(start: Key, maxWork: number): void {
    this.#next = this.#index.compact(start, this.revision, maxWork, (main, sub, tombstone) =>
      this.#leftovers.add(main, sub, tombstone),
    )
  }
}
