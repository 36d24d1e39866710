/**
 * The search for a text in the names of keys, or in their values too. One question gets a bounded
 * time, and says where the next one is to go on.
 */

import type { SearchAnswer } from '../answers.ts'
import { endOfPrefix } from '../../base/key-range.ts'
import { keyFromBytes, type Key } from '../../base/key.ts'
import type { Clock } from '../../base/ports.ts'
import { valueOf } from '../../mvcc/kv.ts'
import type { KeyVersion, Store } from '../../mvcc/store.ts'
import type { GiveWay } from '../../server/consensus/sliced-reads.ts'
import { base64, startOfPage } from './prefix.ts'
import { wrong, type Question } from './question.ts'

const FOUND = 100
const FOUND_MAX = 1000
const QUESTION_MS = 250
/** A regular expression has an end, too. */
const TEXT_MAX = 1000
/** Keys looked at between two turns of the event loop: about half a millisecond of work. */
const SLICE_KEYS = 1000
/** With values; fewer when they are long. */
const SLICE_VALUES = 100
const SLICE_BYTES = 256 * 1024

export async function searchKeys(
  store: Store,
  question: Question,
  clock: Clock,
  giveWay: GiveWay,
): Promise<SearchAnswer> {
  const prefix = question.key('prefix')
  const text = question.key('text')
  if (text === '') throw wrong('text is missing: what is to be found')
  if (text.length > TEXT_MAX) throw wrong(`text is longer than ${TEXT_MAX} bytes`)
  const limit = question.limit('limit', FOUND, FOUND_MAX)
  const search = new KeySearch(store, endOfPrefix(prefix), text, question.flag('inValues'))
  const endMs = clock.nowMs() + QUESTION_MS
  let start: Key | undefined = startOfPage(prefix, question.key('after'))
  while (start !== undefined) {
    start = search.step(start, limit)
    if (search.found.length >= limit || clock.nowMs() >= endMs) break
    if (start !== undefined) await giveWay()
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

  /** One slice; returns where the next begins, or undefined at the end. */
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

  /** Returns how much there was to look at. */
  #lookInside({ key, modRevision }: KeyVersion): number {
    const value = valueOf(this.#store.record(modRevision))
    if (this.#text.test(keyFromBytes(value))) this.found.push(key)
    return value.length
  }
}

/** Bytes are compared. Only in ASCII is a letter one byte in both cases. */
function patternOf(text: Key): RegExp {
  const isAscii = /^[\0-\x7f]*$/.test(text)
  return new RegExp(text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'), isAscii ? 'i' : '')
}
