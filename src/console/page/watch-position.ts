/** How far a follower has come, so that a new watch neither skips nor repeats a change. */

import type { KeyEvent, WatchUpdate } from './key-value.ts'

/** A follower that is still behind after this many events gives up on catching up. */
export const REPLAY_MAX = 20_000
/** It then resumes this many revisions before the newest one. */
const TAIL_REVISIONS = 1000

/** Why changes are missing: the server no longer has them, or there were too many to replay. */
export type Gap = 'compacted' | 'skipped'

export class WatchPosition {
  /** The first revision that may have unseen events; 0 before the first watch. */
  #revision = 0
  /** The events of that revision that were seen. A large one comes in parts. */
  #seen = 0
  /** The events of that revision that the current watch has delivered. */
  #delivered = 0
  /** The newest revision when the current watch began. */
  #present = 0
  /** The events that have arrived since the watch was last near the newest revision. */
  #replayed = 0

  /** Returns the revision at which the next watch starts. */
  resume(): number {
    this.#delivered = 0
    this.#replayed = 0
    return this.#revision
  }

  /** Gives up the changes before `revision`. */
  skipTo(revision: number): void {
    this.#revision = revision
    this.#seen = 0
  }

  /**
   * Moves on and returns a gap if the watch that sent this update is not worth continuing.
   * `newest` is the store's revision, which a message with events does not report.
   */
  skipIfLost({ isStart, revision, events }: WatchUpdate, newest = 0): Gap | undefined {
    // The server lacks revisions that were seen, as after the loss of its data.
    if (isStart && revision + 1 < this.#revision) {
      this.skipTo(revision + 1)
      return 'compacted'
    }
    const tail = Math.max(newest, this.#present) - TAIL_REVISIONS
    const isBehind = (events.at(-1)?.now.modRevision ?? tail) < tail
    this.#replayed = isBehind ? this.#replayed + events.length : 0
    if (this.#replayed <= REPLAY_MAX) return undefined
    this.skipTo(tail)
    return 'skipped'
  }

  /** Whether the event happened before the current watch began. */
  isPast({ now }: KeyEvent): boolean {
    return now.modRevision <= this.#present
  }

  /** Returns the events that are new. */
  take({ isStart, isPart, revision, events }: WatchUpdate): KeyEvent[] {
    if (isStart) this.#present = revision
    // Any later message without events reports that the watch is up to date.
    const isProgress = !isStart && !isPart && events.length === 0 && revision >= this.#revision
    if (this.#revision === 0 || isProgress) this.#enter(revision + 1)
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
