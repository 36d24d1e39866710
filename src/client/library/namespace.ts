/** Converts between a program's keys and the cluster's, which start with the client's namespace. */

import { keyFromText, ZERO_KEY, type Key } from '../../base/key.ts'
import { wirePrefix, type WireRange } from '../key-pages.ts'

export class Namespace {
  readonly #prefix: Key

  constructor(prefix: string) {
    if (typeof prefix !== 'string') throw new TypeError('the option "namespace" must be a string')
    this.#prefix = keyFromText(prefix)
  }

  key(text: string): Key {
    return (this.#prefix + keyFromText(text)) as Key
  }

  text(key: Key): string {
    return Buffer.from(key.slice(this.#prefix.length), 'latin1').toString()
  }

  range(text: string, isPrefix = false): { key: Key; rangeEnd?: Key } {
    return isPrefix ? wirePrefix(this.key(text)) : { key: this.key(text) }
  }

  /** The keys with `prefix`, starting at `from` and ending before `to`. */
  slice(prefix: string, from = prefix, to?: string): WireRange {
    let { key, rangeEnd } = wirePrefix(this.key(prefix))
    if (this.key(from) > key) key = this.key(from)
    if (to !== undefined && (rangeEnd === ZERO_KEY || this.key(to) < rangeEnd)) {
      rangeEnd = this.key(to)
      // As the end of a range, '' and the zero key have other meanings.
      if (rangeEnd <= key) key = rangeEnd = `${key}\0` as Key
    }
    return { key, rangeEnd }
  }
}
