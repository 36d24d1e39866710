/**
 * Key intervals as a tagged union. etcd's API encodes them as a pair (key, range_end) with sentinel
 * bytes. The pair is decoded once, here, so no other code sees a sentinel.
 */

import { unreachable } from './assert.ts'
import { ZERO_KEY, type Key } from './key.ts'

export type KeyRange =
  | { readonly type: 'point'; readonly key: Key }
  /** [start, end); empty when end <= start. */
  | { readonly type: 'half-open'; readonly start: Key; readonly end: Key }
  /** Every key >= start. */
  | { readonly type: 'from'; readonly start: Key }
  | { readonly type: 'all' }

/**
 * Reads etcd's pair: an empty `rangeEnd` is the single key, a `rangeEnd` of one zero byte has no
 * upper bound, and key and rangeEnd both one zero byte are every key.
 */
export function keyRange(key: Key, rangeEnd: Key): KeyRange {
  if (rangeEnd.length === 0) return { type: 'point', key }
  if (rangeEnd !== ZERO_KEY) return { type: 'half-open', start: key, end: rangeEnd }
  return key === ZERO_KEY || key.length === 0 ? { type: 'all' } : { type: 'from', start: key }
}

export function rangeContains(range: KeyRange, key: Key): boolean {
  switch (range.type) {
    case 'point':
      return key === range.key
    case 'half-open':
      return range.start <= key && key < range.end
    case 'from':
      return range.start <= key
    case 'all':
      return true
    default:
      return unreachable(range)
  }
}

/** The first key that may be in the range. */
export function rangeStart(range: KeyRange): Key {
  switch (range.type) {
    case 'point':
      return range.key
    case 'half-open':
    case 'from':
      return range.start
    case 'all':
      return '' as Key
    default:
      return unreachable(range)
  }
}

/** The first key after the range, or undefined when it has no upper bound. */
export function rangeEnd(range: KeyRange): Key | undefined {
  switch (range.type) {
    case 'point':
      return `${range.key}\0` as Key
    case 'half-open':
      return range.end
    case 'from':
    case 'all':
      return undefined
    default:
      return unreachable(range)
  }
}

/** Whether the ranges have a key in common. */
export function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  return startsBeforeEnd(a, b) && startsBeforeEnd(b, a)
}

function startsBeforeEnd(a: KeyRange, b: KeyRange): boolean {
  const end = rangeEnd(b)
  return end === undefined || rangeStart(a) < end
}

/** The keys from `first` to `last`, both included. */
export function rangeThrough(first: Key, last: Key): KeyRange {
  return { type: 'half-open', start: first, end: `${last}\0` as Key }
}

/** The keys that are in both ranges, as [start, end). An undefined end is unbounded. */
export function commonKeys(a: KeyRange, b: KeyRange): [start: Key, end: Key | undefined] {
  const [startA, startB, endA, endB] = [rangeStart(a), rangeStart(b), rangeEnd(a), rangeEnd(b)]
  const end = endA === undefined || (endB !== undefined && endB < endA) ? endB : endA
  return [startA > startB ? startA : startB, end]
}

/** All keys that start with `prefix`. The empty prefix matches every key. */
export function prefixRange(prefix: Key): KeyRange {
  return keyRange(prefix || ZERO_KEY, endOfPrefix(prefix) ?? ZERO_KEY)
}

/** The first key after all keys that start with `prefix`, or undefined if there is none. */
export function endOfPrefix(prefix: Key): Key | undefined {
  let last = prefix.length - 1
  while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--
  if (last < 0) return undefined
  return (prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1)) as Key
}

/** Whether an exclusive end lies after `key`. An undefined end is unbounded. */
export function endsAfter(end: Key | undefined, key: Key): boolean {
  return end === undefined || key < end
}
