/**
 * What the source has told and the target has not got yet: of each key the last change. So a target
 * that lags behind catches up in few large steps, each of which ends between two revisions.
 */

import type { Key } from '../../base/key.ts'
import type { Change } from './differences.ts'

export interface Step {
  readonly changes: readonly Change[]
  /** The source's revision that the changes lead to. */
  readonly revision: number
}

export interface Taken extends Step {
  /**
   * The revision of the last of the changes. Why not the one that the source has told: an etcd before
   * 3.4.25 and 3.5.8 may tell of a revision just before it sends the last changes up to there.
   */
  readonly changedAt: number
}

/** The source is read no further while more is waiting. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024

export class Backlog {
  #changes = new Map<Key, Change>()
  #bytes = 0
  #revision = 0
  #changedAt = 0
  #isNews = false
  #wake: () => void = () => undefined

  /** Resolves when there is room for more. */
  async add(changes: readonly Change[], revision: number): Promise<void> {
    for (const change of changes) {
      this.#changes.set(change.key, change)
      this.#bytes += change.key.length + (change.value?.length ?? 0)
    }
    this.#revision = Math.max(this.#revision, revision)
    if (changes.length > 0) this.#changedAt = revision
    this.#isNews = true
    this.#wake()
    while (this.#bytes > WAITING_BYTES_MAX) await this.#somethingNew()
  }

  /** All there is; waits until there is something. It may be no more than a later revision. */
  async take(): Promise<Taken> {
    while (!this.#isNews) await this.#somethingNew()
    const changes = [...this.#changes.values()]
    const step = { changes, revision: this.#revision, changedAt: this.#changedAt }
    this.#changes = new Map()
    this.#bytes = 0
    this.#isNews = false
    this.#wake()
    return step
  }

  #somethingNew(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }
}
