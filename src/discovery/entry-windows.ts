/**
 * Chooses a window of a name's entries when they do not all fit in one answer. The window moves on
 * once a second, and wraps around. Each step is a random part of the window's length, so that a
 * client which asks at a fixed rate cannot keep missing the same entries.
 */

import type { Key } from '../base/key.ts'
import type { Clock } from '../base/ports.ts'

const PERIOD_MS = 1000
const NAMES_MAX = 1000

export class EntryWindows {
  readonly #clock: Clock
  /** The first keys of the windows, by the prefixes of their names. */
  readonly #starts = new Map<Key, Key>()
  /** The same for the next period, for the names that were read in this one. */
  readonly #nextStarts = new Map<Key, Key>()
  #endMs = 0
  #period = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Increases whenever a window moves. */
  get period(): number {
    if (this.#nextStarts.size === 0 || this.#clock.nowMs() < this.#endMs) return this.#period
    if (this.#starts.size >= NAMES_MAX) this.#starts.clear()
    for (const [prefix, start] of this.#nextStarts) this.#starts.set(prefix, start)
    this.#nextStarts.clear()
    return ++this.#period
  }

  startOf(prefix: Key): Key {
    return this.#starts.get(prefix) ?? prefix
  }

  /** Takes the keys of a window that has left others out. */
  onFull(prefix: Key, keys: readonly Key[]): void {
    const next = keys[Math.floor((keys.length * (1 + Math.random())) / 2)]
    if (next === undefined || this.#nextStarts.size >= NAMES_MAX) return
    if (this.#nextStarts.size === 0) this.#endMs = this.#clock.nowMs() + PERIOD_MS
    this.#nextStarts.set(prefix, next)
  }

  /** A name whose entries all fit has them in key order again. */
  onWhole(prefix: Key): void {
    this.#starts.delete(prefix)
  }
}
