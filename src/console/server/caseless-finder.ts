/** Finds a text in keys and values, whatever the case of its letters, in linear time. */

import { isUtf8 } from 'node:buffer'
import { keyToBytes, type Key } from '../../base/key.ts'
import { TextFinder } from '../../base/text-finder.ts'

const ASCII = /[\0-\x7f]/g

export class CaselessFinder {
  readonly #finder: TextFinder
  /** Decoding is slower than matching bytes, so it is done only for letters such as `É` or `я`. */
  readonly #decodes: boolean

  constructor(wanted: Key) {
    const text = decoded(wanted)
    const others = text.replace(ASCII, '')
    this.#decodes = isUtf8(keyToBytes(wanted)) && others.toLowerCase() !== others.toUpperCase()
    this.#finder = this.#decodes
      ? new TextFinder(folded(text))
      : new TextFinder(wanted, { ignoresCase: true })
  }

  /** Returns the byte offset of the first match, or -1. It is approximate in binary data. */
  indexIn(bytes: Key): number {
    if (!this.#decodes) return this.#finder.indexIn(bytes)
    const text = decoded(bytes)
    const at = this.#finder.indexIn(folded(text))
    return at === -1 ? -1 : Math.min(Buffer.byteLength(text.slice(0, at)), bytes.length - 1)
  }
}

function decoded(bytes: Key): string {
  return Buffer.from(bytes, 'latin1').toString()
}

/** Keeps the text's length: `İ` would become two characters. Greek has two lowercase sigmas. */
function folded(text: string): string {
  return text.replaceAll('İ', 'i').toLowerCase().replaceAll('ς', 'σ')
}
