/**
 * Changes received from the source and not yet written to the target. Only the last change of each
 * key is kept, so a lagging target catches up in a few large steps. Each step ends on a revision
 * boundary, unless that revision is very large.
 */

import type { Key } from '../base/key.ts'
import type { TargetChange } from './differences.ts'

export interface SourceStep {
  readonly changes: readonly TargetChange[]
  /** The last source revision that is complete after these changes. */
  readonly revision: number
  /** The changes include a part of the next revision. */
  readonly isPartial: boolean
}

export interface MergedStep extends SourceStep {
  /**
   * The revision of the last change. The reported revision is not safe to resume from: etcd before
   * 3.4.25 and 3.5.8 may report a revision just before sending the last changes up to it.
   */
  readonly changedAt: number
}

/** Reading from the source pauses while the backlog is larger than this. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024
/** The memory that a change takes besides its key and value. */
const CHANGE_BYTES = 100

export class Backlog {
  #changes = new Map<Key, TargetChange>()
  #bytes = 0
  #revision = 0
  #changedAt = 0
  #isPartial = false
  #hasUpdate = false
  #wake: () => void = () => undefined

  /** Resolves when the backlog has room for more. */
  async add({ changes, revision, isPartial }: SourceStep): Promise<void> {
    for (const change of changes) {
      this.#changes.set(change.key, change)
      this.#bytes += CHANGE_BYTES + change.key.length + (change.value?.length ?? 0)
    }
    this.#revision = Math.max(this.#revision, revision)
    if (changes.length > 0) this.#changedAt = revision
    this.#isPartial = isPartial
    this.#hasUpdate = true
    this.#wake()
    while (this.#bytes > WAITING_BYTES_MAX) await this.#nextWake()
  }

  /** Takes the whole backlog, waiting if it is empty. The step may only advance the revision. */
  async take(): Promise<MergedStep> {
    while (!this.#hasUpdate) await this.#nextWake()
    const changes = [...this.#changes.values()]
    const step = {
      changes,
      revision: this.#revision,
      changedAt: this.#changedAt,
      isPartial: this.#isPartial,
    }
    this.#changes = new Map()
    this.#bytes = 0
    this.#hasUpdate = false
    this.#wake()
    return step
  }

  #nextWake(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }
}
