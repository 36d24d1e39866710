/** The keys that a sweep deletes: a range or a list. */

import {
  rangeContains,
  rangeEnd,
  rangeStart,
  rangesOverlap,
  rangeThrough,
} from '../base/key-range.ts'
import type { KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { lowerBound } from '../base/tree-nodes.ts'
import type { KeyVersion } from './key-index.ts'
import type { TreeIndex } from './tree-index.ts'

export interface SweptKeys {
  /** Contains all of the keys. */
  readonly range: KeyRange
  /** Whether any of the keys may be in the range. */
  overlaps(range: KeyRange): boolean
  /** Iterates in key order over their versions at `revision`, the one before the sweep. */
  versions(index: TreeIndex, revision: number): VersionWalk
}

export interface VersionWalk {
  /** Returns up to `max` more versions; none at the end. */
  next(max: number): KeyVersion[]
}

export class SweptRange implements SweptKeys {
  readonly range: KeyRange
  readonly #deletedRanges: readonly KeyRange[]
  readonly #deletedKeys: ReadonlySet<Key>

  /** Excludes the ranges and keys in `range` that the transaction had already deleted. */
  constructor(range: KeyRange, deletedRanges: readonly KeyRange[], deletedKeys: ReadonlySet<Key>) {
    this.range = range
    this.#deletedRanges = deletedRanges
    this.#deletedKeys = deletedKeys
  }

  overlaps(range: KeyRange): boolean {
    return rangesOverlap(this.range, range)
  }

  versions(index: TreeIndex, revision: number): VersionWalk {
    const end = rangeEnd(this.range)
    let start: Key | undefined = this.#skipDeleted(rangeStart(this.range))
    const next = (max: number): KeyVersion[] => {
      while (start !== undefined) {
        const versions = index.versionsAt(start, end, revision, max)
        const last = versions.at(-1)
        start = last && this.#skipDeleted(`${last.key}\0` as Key)
        const swept = versions.filter(({ key }) => !this.#wasDeleted(key))
        if (swept.length > 0) return swept
      }
      return []
    }
    return { next }
  }

  #wasDeleted(key: Key): boolean {
    return (
      this.#deletedKeys.has(key) || this.#deletedRanges.some((gone) => rangeContains(gone, key))
    )
  }

  /** Returns the first key >= `start` outside the ranges already deleted, if there is one. */
  #skipDeleted(start: Key): Key | undefined {
    const gone = this.#deletedRanges.find((range) => rangeContains(range, start))
    if (gone === undefined) return start
    const end = rangeEnd(gone)
    return end && this.#skipDeleted(end)
  }
}

export class SweptList implements SweptKeys {
  readonly range: KeyRange
  readonly #keys: readonly Key[]

  /** `keys` must be sorted, must not be empty, and must not change afterwards. */
  constructor(keys: readonly Key[]) {
    this.range = rangeThrough(keys[0]!, keys.at(-1)!)
    this.#keys = keys
  }

  overlaps(range: KeyRange): boolean {
    const first = this.#keys[lowerBound(this.#keys, rangeStart(range))]
    return first !== undefined && rangeContains(range, first)
  }

  versions(index: TreeIndex, revision: number): VersionWalk {
    let position = 0
    const next = (max: number): KeyVersion[] => {
      const keys = this.#keys.slice(position, position + max)
      position += keys.length
      return keys.flatMap((key) => index.versionAt(key, revision) ?? [])
    }
    return { next }
  }
}
