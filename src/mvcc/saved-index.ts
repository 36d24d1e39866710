/**
 * Converts the key index to and from plain data, one run of keys at a time. Nearly all keys of a
 * large store have one version, which is a single number on disk, as in memory:
 *
 *     values    main | main | −1 − n, main, sub, version, created, n numbers of older versions | …
 */

import { assert } from '../base/assert.ts'
import { keyFromBytes } from '../base/key.ts'
import type { OwnedRun, Run } from '../base/ordered-map.ts'
import { PackedKeys } from '../base/packed-keys.ts'
import { countUpTo, KeyHistory, olderOf, setOlder, type KeyIndex } from './key-index.ts'

export type SavedRun = readonly [
  length: number,
  prefixLength: number,
  /** The prefix and text of a PackedKeys. */
  keys: Uint8Array,
  values: number[],
]

/** Returns the start of a run that has about `versionsMax` versions, and at least one key. */
export function startOfRun(run: Run<KeyIndex>, versionsMax: number): Run<KeyIndex> {
  let end = 0
  let versions = 0
  for (const index of run.values) {
    if (versions > versionsMax) break
    versions += countUpTo(index, Infinity)
    end++
  }
  if (end === run.values.length) return run
  const keys = run.keys.all()
  return {
    keys: PackedKeys.of(keys.slice(0, end)),
    values: run.values.slice(0, end),
    next: keys[end],
  }
}

export function saveRun({ keys, values }: Run<KeyIndex>): SavedRun {
  const numbers: number[] = []
  for (const index of values) {
    if (typeof index === 'number') {
      numbers.push(index)
    } else {
      const { main, sub, version, created } = index
      const older = olderOf(index) ?? []
      numbers.push(-1 - older.length, main, sub, version, created)
      for (const number of older) numbers.push(number)
    }
  }
  const { length, prefix, text } = keys
  return [length, prefix.length, Buffer.from(prefix + text, 'latin1'), numbers]
}

/** Takes ownership of `numbers`. */
export function loadRun([length, prefixLength, bytes, numbers]: SavedRun): OwnedRun<KeyIndex> {
  const prefix = keyFromBytes(bytes, 0, prefixLength)
  const keys = new PackedKeys(length, prefix, keyFromBytes(bytes, prefixLength))
  // Each key has one version.
  if (numbers.length === length) return { keys, values: numbers }
  const values: KeyIndex[] = []
  let at = 0
  const next = (): number => numbers[at++] ?? NaN
  while (at < numbers.length) {
    const first = next()
    if (first >= 0) {
      values.push(first)
    } else {
      const history = new KeyHistory(next(), next(), next(), next())
      const olderEnd = at - 1 - first
      if (olderEnd > at) setOlder(history, numbers.slice(at, olderEnd))
      at = olderEnd
      values.push(history)
    }
  }
  assert(values.length === length, 'a saved run has a value for each key')
  return { keys, values }
}
