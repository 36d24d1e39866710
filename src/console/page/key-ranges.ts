/** Sets of keys as ranges, for evaluating permissions the way the server does. */

import { endOfPrefix, NO_BYTES, type Bytes } from './bytes.ts'

export interface KeyRange {
  readonly start: Bytes
  /** Exclusive; undefined if the range has no end. */
  readonly end: Bytes | undefined
}

/** Converts from the API's form, where an empty end means one key and a zero byte means no end. */
export function rangeOf(key: Bytes, rangeEnd: Bytes = NO_BYTES): KeyRange {
  // No key is empty, so a range from the zero byte starts at the very beginning.
  const start = key === '\0' ? NO_BYTES : key
  if (rangeEnd === '') return { start, end: `${key}\0` as Bytes }
  return { start, end: rangeEnd === '\0' ? undefined : rangeEnd }
}

export function rangeOfPrefix(prefix: Bytes): KeyRange {
  return rangeOf(prefix, endOfPrefix(prefix))
}

/** Returns the prefix that the range covers exactly, if there is one. */
export function prefixOf({ start, end }: KeyRange): Bytes | undefined {
  return rangeOfPrefix(start).end === end ? start : undefined
}

/** Sorts the ranges, and drops those that lie within another. */
export function outermost(ranges: readonly KeyRange[]): KeyRange[] {
  const sorted = ranges.toSorted((a, b) => {
    if (a.start !== b.start) return a.start < b.start ? -1 : 1
    return reaches(a.end, b.end) ? -1 : 1
  })
  const kept: KeyRange[] = []
  for (const range of sorted) {
    const last = kept.at(-1)
    if (last === undefined || !reaches(last.end, range.end)) kept.push(range)
  }
  return kept
}

/** Whether `ranges`, as `outermost` returns them, together contain all of `wanted`. */
export function covers(ranges: readonly KeyRange[], wanted: KeyRange): boolean {
  let from = wanted.start
  for (const { start, end } of ranges) {
    if (start > from) return false
    if (reaches(end, wanted.end)) return true
    if (end !== undefined && end > from) from = end
  }
  return false
}

function reaches(end: Bytes | undefined, other: Bytes | undefined): boolean {
  return end === undefined || (other !== undefined && end >= other)
}
