/** How far Live has come in its watch, so that a new watch neither skips nor repeats a change. */

import type { KeyEvent, WatchUpdate } from '../key-value.ts'

export class WatchPosition {
  /** The first revision that may have unseen events; 0 before the first watch. */
  #revision = 0
  /** The events of that revision that were seen. A large one comes in parts. */
  #seen = 0
  /** The events of that revision that the current watch has delivered. */
  #delivered = 0
  /** The newest revision when the current watch began. */
  #present = 0

  /** Returns the revision at which the next watch starts. */
  resume(): number {
    this.#delivered = 0
    return this.#revision
  }

  /** Gives up the changes before `revision`; 0 means all past ones. */
  skipTo(revision: number): void {
    this.#revision = revision
    this.#seen = 0
  }

  /** Whether the server lacks revisions that were seen, as after the loss of its data. */
  isAhead({ isStart, revision }: WatchUpdate): boolean {
    return isStart && revision + 1 < this.#revision
  }

  /** Whether the event happened before the current watch began. */
  isPast({ now }: KeyEvent): boolean {
    return now.modRevision <= this.#present
  }

  /** Returns the events that are new. */
  take({ isStart, isPart, revision, events }: WatchUpdate): KeyEvent[] {
    if (isStart) this.#present = revision
    if (this.#revision === 0) this.#revision = revision + 1
    const unseen = events.filter(({ now }) => this.#isNew(now.modRevision))
    if (events.length > 0 && !isPart) this.#enter(this.#revision + 1)
    return unseen
  }

  #isNew(revision: number): boolean {
    if (revision > this.#revision) this.#enter(revision)
    if (++this.#delivered <= this.#seen) return false
    this.#seen = this.#delivered
    return true
  }

  #enter(revision: number): void {
    this.skipTo(revision)
    this.#delivered = 0
  }
}
