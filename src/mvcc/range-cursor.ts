/**
 * Iterates over the keys of a range as they were at one revision. The store may change between
 * calls: each call seeks past the last key returned, and later versions are invisible at the
 * revision. If a compaction may run in between, the caller must pin the revision. Using a cursor
 * after the store's state was replaced is a bug.
 */

import { rangeEnd, rangeStart, type KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { assert } from '../base/assert.ts'
import type { KeyVersion } from './key-index.ts'

export interface VersionSource {
  /** Changes when the state is replaced. */
  readonly generation: number
  versionAt(key: Key, revision: number): KeyVersion | undefined
  versionsAt(start: Key, end: Key | undefined, revision: number, max: number): KeyVersion[]
}

export class RangeCursor {
  readonly revision: number
  readonly #source: VersionSource
  readonly #generation: number
  readonly #isPoint: boolean
  readonly #end: Key | undefined
  #start: Key
  #done: boolean

  constructor(source: VersionSource, range: KeyRange, revision: number) {
    this.revision = revision
    this.#source = source
    this.#generation = source.generation
    this.#isPoint = range.type === 'point'
    this.#start = rangeStart(range)
    this.#end = this.#isPoint ? undefined : rangeEnd(range)
    this.#done = false
  }

  /** Whether `next` has reached the end of the range. */
  get isDone(): boolean {
    return this.#done
  }

  /** Returns up to `maxKeys` (>= 1) more versions in key order; none at the end. */
  next(maxKeys: number): KeyVersion[] {
    if (this.#done) return []
    assert(this.#source.generation === this.#generation, 'no read outlives the state it began in')
    if (this.#isPoint) return this.#nextOfPoint()
    const versions = this.#source.versionsAt(this.#start, this.#end, this.revision, maxKeys)
    const last = versions.at(-1)
    if (last === undefined || versions.length < maxKeys) this.#done = true
    else this.#start = `${last.key}\0` as Key
    return versions
  }

  #nextOfPoint(): KeyVersion[] {
    this.#done = true
    const version = this.#source.versionAt(this.#start, this.revision)
    return version === undefined ? [] : [version]
  }
}
