/**
 * Finds a text in linear time (Knuth-Morris-Pratt). Use it if a user chooses both texts: `indexOf`
 * and regular expressions can take the product of their lengths.
 */

/** A regular expression skips to the next candidate far faster, and one this short is safe. */
const START_LENGTH = 8

export class TextFinder {
  readonly #codes: number[] = []
  /** For each length of a partial match, the length of the longest shorter one that ends it. */
  readonly #fallbacks = [0]
  readonly #ignoresCase: boolean
  readonly #start: RegExp

  /** `ignoresCase` applies only to ASCII letters. */
  constructor(wanted: string, { ignoresCase = false } = {}) {
    this.#ignoresCase = ignoresCase
    const start = wanted.slice(0, START_LENGTH).replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')
    this.#start = new RegExp(start, ignoresCase ? 'gi' : 'g')
    for (let at = 0, matched = 0; at < wanted.length; at++) {
      const code = folded(wanted.charCodeAt(at), ignoresCase)
      if (at > 0) matched = extended(matched, code, this.#codes, this.#fallbacks)
      this.#codes.push(code)
      this.#fallbacks.push(matched)
    }
  }

  get length(): number {
    return this.#codes.length
  }

  /** Returns the position of the first match at or after `from`, or -1. */
  indexIn(text: string, from = 0): number {
    const codes = this.#codes
    const fallbacks = this.#fallbacks
    const ignoresCase = this.#ignoresCase
    let matched = 0
    let at = from
    while (matched < codes.length && at < text.length) {
      if (matched === 0) {
        this.#start.lastIndex = at
        if (!this.#start.test(text)) return -1
        at = this.#start.lastIndex - Math.min(codes.length, START_LENGTH)
      }
      matched = extended(matched, folded(text.charCodeAt(at++), ignoresCase), codes, fallbacks)
    }
    return matched === codes.length ? at - matched : -1
  }
}

/** Returns the length of a partial match after one more character. */
function extended(
  matched: number,
  code: number,
  codes: readonly number[],
  fallbacks: readonly number[],
): number {
  let length = matched
  while (length > 0 && codes[length] !== code) length = fallbacks[length] ?? 0
  return codes[length] === code ? length + 1 : 0
}

function folded(code: number, ignoresCase: boolean): number {
  return ignoresCase && code >= 0x41 && code <= 0x5a ? code + 0x20 : code
}
