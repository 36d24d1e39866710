/**
 * Says where the changes of a large revision are in the key index, so that nobody has to hold them.
 * A revision is a list of runs, each in ascending key order. A deletion of any size is one run:
 *
 *     sub    0       1 … 80,000            80,001
 *     run    put z   delete [a/, a0)       put b
 */

import { rangeThrough, type KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import type { Commit } from './commit.ts'

/** The changes with firstSub <= sub < endSub. Their keys ascend, and are all in `range`. */
export interface ChangeRun {
  readonly range: KeyRange
  readonly firstSub: number
  readonly endSub: number
}

/**
 * This many ascending keys become one run. Fewer stay separate, because a run costs a visit to
 * every key of its range that has changed since.
 */
const STREAK_MIN = 8

interface Streak {
  /** Its first keys, up to `STREAK_MIN`. */
  readonly keys: Key[]
  readonly firstSub: number
  last: Key
  endSub: number
}

/** Takes the changes of one revision in order. */
export class OutlineBuilder {
  readonly #runs: ChangeRun[] = []
  #streak: Streak | undefined

  constructor(first: Iterable<{ readonly key: Key; readonly sub: number }> = []) {
    for (const { key, sub } of first) this.addKey(key, sub)
  }

  addKey(key: Key, sub: number): void {
    if (this.#streak !== undefined && (key <= this.#streak.last || sub !== this.#streak.endSub))
      this.#endStreak()
    const streak = (this.#streak ??= { keys: [], firstSub: sub, last: key, endSub: sub })
    if (streak.keys.length < STREAK_MIN) streak.keys.push(key)
    streak.last = key
    streak.endSub++
  }

  addRun(run: ChangeRun): void {
    this.#endStreak()
    this.#runs.push(run)
  }

  finish(): readonly ChangeRun[] {
    this.#endStreak()
    return this.#runs
  }

  #endStreak(): void {
    if (this.#streak === undefined) return
    const { keys, firstSub, last, endSub } = this.#streak
    this.#streak = undefined
    if (keys.length === STREAK_MIN) {
      this.#runs.push({ range: rangeThrough(keys[0]!, last), firstSub, endSub })
      return
    }
    for (const [i, key] of keys.entries()) {
      const sub = firstSub + i
      this.#runs.push({ range: { type: 'point', key }, firstSub: sub, endSub: sub + 1 })
    }
  }
}

export function outlineOf({ changes, sweeps = [] }: Commit): readonly ChangeRun[] {
  const outline = new OutlineBuilder()
  let sub = 0
  let added = 0
  const addChanges = (end: number): void => {
    while (added < end) outline.addKey(changes[added++]!.key, sub++)
  }
  for (const { keys, count, changesBefore } of sweeps) {
    addChanges(changesBefore)
    outline.addRun({ range: keys.range, firstSub: sub, endSub: sub + count })
    sub += count
  }
  addChanges(changes.length)
  return outline.finish()
}
