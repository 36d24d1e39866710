/**
 * Searches key names and, optionally, values for a text. Each request has a time budget, and
 * returns a cursor for the next one.
 */

import type { SearchResponse } from '../api-types.ts'
import { endOfPrefix } from '../../base/key-range.ts'
import { keyFromBytes, type Key } from '../../base/key.ts'
import type { Clock } from '../../base/ports.ts'
import { valueOf } from '../../mvcc/kv.ts'
import type { KeyVersion, Store } from '../../mvcc/store.ts'
import type { Yield } from '../../server/consensus/sliced-reads.ts'
import { base64, startOfPage } from './prefix.ts'
import { invalidArgument, type ConsoleRequest } from './console-request.ts'

const FOUND = 100
const FOUND_MAX = 1000
const REQUEST_MS = 250
/** The text becomes a regular expression, whose size is limited. */
const TEXT_MAX = 1000
/** Keys per slice: about half a millisecond of work. */
const SLICE_KEYS = 1000
/** Keys per slice when searching values; fewer if the values are long. */
const SLICE_VALUES = 100
const SLICE_BYTES = 256 * 1024

export async function searchKeys(
  store: Store,
  request: ConsoleRequest,
  clock: Clock,
  yieldTurn: Yield,
): Promise<SearchResponse> {
  const prefix = request.key('prefix')
  const text = request.key('text')
  if (text === '') throw invalidArgument('text is required')
  if (text.length > TEXT_MAX) throw invalidArgument(`text is longer than ${TEXT_MAX} bytes`)
  const limit = request.limit('limit', FOUND, FOUND_MAX)
  const search = new KeySearch(store, endOfPrefix(prefix), text, request.flag('inValues'))
  const endMs = clock.nowMs() + REQUEST_MS
  let start: Key | undefined = startOfPage(prefix, request.key('after'))
  while (start !== undefined) {
    start = search.step(start, limit)
    if (search.found.length >= limit || clock.nowMs() >= endMs) break
    if (start !== undefined) await yieldTurn()
  }
  const next = start === undefined ? null : base64(start)
  return { keys: search.found.map(base64), looked: search.looked, next }
}

class KeySearch {
  readonly found: Key[] = []
  looked = 0
  readonly #store: Store
  readonly #end: Key | undefined
  readonly #text: RegExp
  readonly #inValues: boolean

  constructor(store: Store, end: Key | undefined, text: Key, inValues: boolean) {
    this.#store = store
    this.#end = end
    this.#text = patternOf(text)
    this.#inValues = inValues
  }

  /** Scans one slice. Returns the next slice's start, or undefined at the end. */
  step(start: Key, limit: number): Key | undefined {
    const max = this.#inValues ? SLICE_VALUES : SLICE_KEYS
    const versions = this.#store.versionsAt(start, this.#end, this.#store.currentRevision, max)
    let bytes = 0
    for (const version of versions) {
      if (this.found.length >= limit || bytes >= SLICE_BYTES) return version.key
      this.looked++
      if (this.#text.test(version.key)) this.found.push(version.key)
      else if (this.#inValues) bytes += this.#lookInside(version)
    }
    const last = versions.at(-1)
    return last === undefined || versions.length < max ? undefined : (`${last.key}\0` as Key)
  }

  /** Searches a key's value, and returns its length. */
  #lookInside({ key, modRevision }: KeyVersion): number {
    const value = valueOf(this.#store.record(modRevision))
    if (this.#text.test(keyFromBytes(value))) this.found.push(key)
    return value.length
  }
}

/** Matches bytes, so it can ignore case only for ASCII. */
function patternOf(text: Key): RegExp {
  const isAscii = /^[\0-\x7f]*$/.test(text)
  return new RegExp(text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'), isAscii ? 'i' : '')
}
