/**
 * Watchers indexed by key and range, so that the cost of a change depends on the number of matching
 * watchers, not on the total.
 */

import { rangeEnd, rangeStart } from '../base/key-range.ts'
import { IntervalTree } from '../base/interval-tree.ts'
import type { Key } from '../base/key.ts'
import type { Watcher } from './watcher.ts'

export class WatcherGroup {
  readonly #points: Map<Key, Set<Watcher>>
  readonly #ranges: IntervalTree<Watcher>
  #size: number

  constructor() {
    this.#points = new Map()
    this.#ranges = new IntervalTree()
    this.#size = 0
  }

  get size(): number {
    return this.#size
  }

  /** Returns a copy, so the caller may change the group while it goes through them. */
  watchers(): Watcher[] {
    return [...this.#points.values()].flatMap((ofKey) => [...ofKey]).concat(this.#ranges.values())
  }

  add(watcher: Watcher): void {
    const { range } = watcher.options
    this.#size++
    if (range.type !== 'point') {
      this.#ranges.add(rangeStart(range), rangeEnd(range), watcher)
      return
    }
    const known = this.#points.get(range.key)
    if (known === undefined) this.#points.set(range.key, new Set([watcher]))
    else known.add(watcher)
  }

  delete(watcher: Watcher): void {
    const { range } = watcher.options
    this.#size--
    if (range.type !== 'point') {
      this.#ranges.delete(rangeStart(range), rangeEnd(range), watcher)
      return
    }
    const known = this.#points.get(range.key)
    known?.delete(watcher)
    if (known?.size === 0) this.#points.delete(range.key)
  }

  /**
   * Returns the watchers of the key, in one set for each range. The sets follow changes to the
   * group.
   */
  matching(key: Key): readonly ReadonlySet<Watcher>[] {
    const points = this.#points.get(key)
    const found: ReadonlySet<Watcher>[] = points === undefined ? [] : [points]
    if (this.#ranges.size > 0) this.#ranges.collect(key, found)
    return found
  }
}
