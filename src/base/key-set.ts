/**
 * A set of keys built from intervals. Overlapping and adjacent intervals are merged up front, so
 * checking a range takes one binary search.
 *
 * Invariant: the intervals are sorted and non-empty, with at least one key between any two.
 */

import { endsAfter, type KeyRange, rangeEnd, rangeStart } from './key-range.ts'
import { ZERO_KEY, type Key } from './key.ts'

export interface Interval {
  readonly start: Key
  /** The first key after the interval, or undefined for no upper bound. */
  readonly end: Key | undefined
}

export class KeySet {
  readonly #intervals: readonly Interval[]

  /** Also includes the keys of `others`, whose intervals are already sorted. */
  constructor(ranges: readonly KeyRange[], others?: KeySet) {
    this.#intervals = merged([
      ...(others === undefined ? [] : others.#intervals),
      ...ranges.map(intervalOf),
    ])
  }

  /**
   * Whether every key of the range is in the set. As in etcd, an empty range is inside only if both
   * its bounds are.
   */
  holds(range: KeyRange): boolean {
    if (range.type === 'point') return this.#hasKey(range.key)
    const { start, end } = intervalOf(range)
    const interval = this.#lastFrom(start)
    if (interval === undefined || !endsAfter(interval.end, start)) return false
    if (end === undefined || interval.end === undefined) return interval.end === undefined
    return interval.start < end && end <= interval.end
  }

  /** Returns the parts of the range that are in the set, in order. */
  within(range: KeyRange): Interval[] {
    const { start, end } = intervalOf(range)
    return this.#intervals
      .map((own) => ({
        start: own.start > start ? own.start : start,
        end: own.end !== undefined && endsAfter(end, own.end) ? own.end : end,
      }))
      .filter((part) => endsAfter(part.end, part.start))
  }

  /** The fast path for a single key, which avoids building an end bound. */
  #hasKey(key: Key): boolean {
    const interval = this.#lastFrom(key)
    return interval !== undefined && endsAfter(interval.end, key)
  }

  /** Returns the last interval that starts at or before the key. */
  #lastFrom(key: Key): Interval | undefined {
    let low = 0
    let high = this.#intervals.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const interval = this.#intervals[middle]
      if (interval !== undefined && interval.start <= key) low = middle + 1
      else high = middle
    }
    return this.#intervals[low - 1]
  }
}

/** The range of all keys starts at the smallest possible key. */
function intervalOf(range: KeyRange): Interval {
  const start = range.type === 'all' ? ZERO_KEY : rangeStart(range)
  return { start, end: rangeEnd(range) }
}

function merged(intervals: readonly Interval[]): Interval[] {
  const inOrder = intervals
    .filter(({ start, end }) => endsAfter(end, start))
    .toSorted((a, b) => (a.start < b.start ? -1 : 1))
  const result: Interval[] = []
  for (const interval of inOrder) {
    const last = result.at(-1)
    if (last === undefined || (last.end !== undefined && last.end < interval.start)) {
      result.push(interval)
    } else if (last.end !== undefined && endsAfter(interval.end, last.end)) {
      result[result.length - 1] = { start: last.start, end: interval.end }
    }
  }
  return result
}
