/**
 * Replaces a quoted piece of code in a source file. The quote still matches after comments, layout
 * or messages have changed, and after variables or private members have been renamed.
 */

import { tokenize, type Token } from './tokens.ts'

export interface Patch {
  /** The path below `src`. */
  readonly file: string
  readonly was: string
  /** The replacement. Variables that it declares start with `$`, so they hide no others. */
  readonly is: string
  /** More quotes from the file, for names that `is` uses and `was` does not contain. */
  readonly uses?: readonly string[]
}

interface Match {
  readonly start: number
  readonly end: number
  /** Maps each name in the quote to its name in the source. */
  readonly names: ReadonlyMap<string, string>
}

const WRAPPERS = new Map([
  [') {', '}'],
  ['return (', ')'],
])

/** Throws if the place is missing or ambiguous, so that no mutant goes stale unnoticed. */
export function applyPatch(text: string, { file, was, is, uses = [] }: Patch): string {
  const source = tokenize(text)
  const place = find(was, source, file)
  const matches = [...uses.map((quote) => find(quote, source, file)), place]
  const names = new Map(matches.flatMap((match) => [...match.names]))
  return text.slice(0, place.start) + renamed(is.trim(), names) + text.slice(place.end)
}

/** Returns the match with the fewest renamed names, so an exact one wins. */
function find(quote: string, source: readonly Token[], file: string): Match {
  const pattern = tokenize(quote)
  const matches = source.flatMap((_, at) => matchAt(pattern, source, at) ?? [])
  const fewest = Math.min(...matches.map(countRenames))
  const best = matches.filter((match) => countRenames(match) === fewest)
  if (best.length === 1 && best[0] !== undefined) return best[0]
  throw new Error(`src/${file} contains this code ${best.length} times, not once: ${quote}`)
}

function countRenames({ names }: Match): number {
  return [...names].filter(([quoted, actual]) => quoted !== actual).length
}

function matchAt(
  pattern: readonly Token[],
  source: readonly Token[],
  from: number,
): Match | undefined {
  const names = new Map<string, string>()
  // A statement that outgrows its line gains brackets: `if (…) { … }`, `return ( … )`.
  const closers: string[] = []
  let at = from
  for (const [i, wanted] of pattern.entries()) {
    if (i > 0 && source[at]?.text !== wanted.text) {
      const closer = WRAPPERS.get(`${source[at - 1]?.text} ${source[at]?.text}`)
      if (closer !== undefined) closers.push(closer)
      if (closer !== undefined || skips(closers, source[at])) at++
    }
    const found = source[at++]
    if (found?.kind !== wanted.kind) return undefined
    if (wanted.kind === 'fixed' && found.text !== wanted.text) return undefined
    if (wanted.kind === 'name' && !bind(names, wanted.text, found.text)) return undefined
  }
  while (skips(closers, source[at])) at++
  if (closers.length > 0) return undefined
  const [first, last] = [source[from], source[at - 1]]
  return first && last && { start: first.start, end: last.end, names }
}

/** Removes the innermost closer if `token` is that bracket. */
function skips(closers: string[], token: Token | undefined): boolean {
  return token !== undefined && token.text === closers.at(-1) && closers.pop() !== undefined
}

/** Keeps the renaming one-to-one: `a < a` does not match `x < y`, nor `a < b` `x < x`. */
function bind(names: Map<string, string>, quoted: string, actual: string): boolean {
  if (names.has(quoted)) return names.get(quoted) === actual
  if (quoted.startsWith('#') !== actual.startsWith('#')) return false
  if ([...names.values()].includes(actual)) return false
  names.set(quoted, actual)
  return true
}

function renamed(code: string, names: ReadonlyMap<string, string>): string {
  let result = code
  for (const { kind, text, start, end, isShorthand } of tokenize(code).reverse()) {
    if (kind !== 'name' || text.startsWith('$')) continue
    const name = names.get(text)
    if (name === undefined) throw new Error(`neither "was" nor "uses" quotes ${text}: ${code}`)
    if (name === text) continue
    result = result.slice(0, start) + (isShorthand ? `${text}: ${name}` : name) + result.slice(end)
  }
  return result
}
