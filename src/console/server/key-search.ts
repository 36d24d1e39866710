/**
 * Searches key names and, optionally, values for a text. Each request has a time budget, and
 * returns a cursor for the next one.
 */

import type { KeyDetails, SearchResponse } from '../api-types.ts'
import { keyFromBytes, type Key } from '../../base/key.ts'
import type { Clock } from '../../base/ports.ts'
import type { KeyVersion } from '../../mvcc/store.ts'
import type { Yield } from '../../server/reads/sliced-reads.ts'
import { CaselessFinder } from './caseless-finder.ts'
import { base64 } from './prefix.ts'
import type { ResponseRoom } from './response-room.ts'
import { invalidArgument, type ConsoleRequest } from './console-request.ts'
import type { ReadableKeys } from './readable-keys.ts'

const FOUND = 100
const FOUND_MAX = 1000
const REQUEST_MS = 250
const TEXT_MAX = 1000
/** Keys per slice: about half a millisecond of work. */
const SLICE_KEYS = 1000
/** Keys per slice when searching values. */
const SLICE_VALUES = 100
/** Ends a slice early if its keys or values are long. */
const SLICE_BYTES = 256 * 1024
/** The bytes of a long value that are shown before the match. */
const CONTEXT_BYTES = 16

export async function searchKeys(
  keys: ReadableKeys,
  request: ConsoleRequest,
  clock: Clock,
  yieldTurn: Yield,
  room: ResponseRoom,
): Promise<SearchResponse> {
  const text = request.key('text')
  if (text === '') throw invalidArgument('text is required')
  if (text.length > TEXT_MAX) throw invalidArgument(`text is longer than ${TEXT_MAX} bytes`)
  const limit = request.limit('limit', FOUND, FOUND_MAX)
  const search = new KeySearch(keys, text, request.flag('inValues'))
  const { revision } = keys
  const endMs = clock.nowMs() + REQUEST_MS
  let start: Key | undefined = request.key('after')
  while (start !== undefined) {
    start = search.step(start, limit)
    if (search.found.length >= limit || clock.nowMs() >= endMs) break
    if (start !== undefined) await yieldTurn()
  }
  const { found, details, looked } = search
  const next = start === undefined ? null : base64(start)
  return {
    revision,
    keys: found.map((key) => room.base64(key)),
    details,
    isPartial: keys.isPartial,
    looked,
    next,
  }
}

class KeySearch {
  readonly found: Key[] = []
  readonly details: KeyDetails[] = []
  looked = 0
  readonly #keys: ReadableKeys
  readonly #text: CaselessFinder
  readonly #inValues: boolean

  constructor(keys: ReadableKeys, text: Key, inValues: boolean) {
    this.#keys = keys
    this.#text = new CaselessFinder(text)
    this.#inValues = inValues
  }

  /** Scans one slice. Returns the next slice's start, or undefined at the end. */
  step(start: Key, limit: number): Key | undefined {
    const max = this.#inValues ? SLICE_VALUES : SLICE_KEYS
    const versions = this.#keys.from(start, max)
    let bytes = 0
    for (const version of versions) {
      if (this.found.length >= limit || bytes >= SLICE_BYTES) return version.key
      this.looked++
      bytes += version.key.length
      if (this.#text.indexIn(version.key) !== -1) bytes += this.#add(version, 0)
      else if (this.#inValues) bytes += this.#lookInside(version)
    }
    const last = versions.at(-1)
    return last === undefined || versions.length < max ? undefined : (`${last.key}\0` as Key)
  }

  /** Searches a key's value, and returns its length. */
  #lookInside(version: KeyVersion): number {
    const value = this.#keys.value(version)
    const at = this.#text.indexIn(keyFromBytes(value))
    return at === -1 ? value.length : this.#add(version, Math.max(0, at - CONTEXT_BYTES))
  }

  /** Records a match, and returns the length of its value. */
  #add(version: KeyVersion, offset: number): number {
    const details = this.#keys.details(version, offset)
    this.found.push(version.key)
    this.details.push(details)
    return details.size
  }
}
