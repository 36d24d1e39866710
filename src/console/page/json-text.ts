/**
 * Reformats JSON as text. Numbers are never parsed, because that would round 64-bit ids.
 */

import { originsOf } from './edits.ts'

/** A string, a placeholder such as `${PORT}` or `{{ port }}`, a punctuation mark, or a word. */
const TOKEN =
  /"[^"\\]*(?:\\.[^"\\]*)*"|\$\{[^{}\n]*\}|\{\{[^{}\n]*\}\}|[,:[\]{}]|[^\s,:[\]{}"$]+|\$/g
const PUNCTUATION = /^[,:[\]{}]$/
/** Deeper JSON is left as it is, because its indentation grows with the square of the depth. */
const DEPTH_MAX = 64
const BREAKS = Array.from({ length: DEPTH_MAX + 1 }, (_, depth) => `\n${'  '.repeat(depth)}`)

/** The view, the editor and the diff indent the same values, at about 0.1 s per megabyte. */
const RECENT_MAX = 3
let recent: { readonly text: string; readonly indented: string | undefined }[] = []

/** Whether the text is a JSON object or array. */
export function isJson(text: string): boolean {
  return /^\s*[[{]/.test(text) && problemWithJson(text) === undefined
}

/** Whether the text keeps its meaning on one line: JSON, even with a placeholder or a typo. */
export function isJsonLike(text: string): boolean {
  const hasComment = tokensOf(text).some((token) => /^(?:#|\/\/)/.test(token))
  const hasStrayQuote = text.replace(TOKEN, '').trim() !== ''
  return /^\s*[[{]/.test(text) && /[\]}]\s*$/.test(text) && !hasComment && !hasStrayQuote
}

/** Counts the fields that repeat an earlier name in their object. */
export function repeatedFields(text: string): number {
  const open: Set<string>[] = []
  let count = 0
  let previous = ''
  for (const token of tokensOf(text)) {
    if (opens(token)) open.push(new Set())
    else if (closes(token)) open.pop()
    else if (token === ':' && open.at(-1)?.has(previous)) count++
    else if (token === ':') open.at(-1)?.add(previous)
    previous = token
  }
  return count
}

/** Returns the parse error, or undefined for valid JSON. */
export function problemWithJson(text: string): string | undefined {
  try {
    JSON.parse(text)
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

/** Returns undefined unless the text is a JSON object or array. */
export function indentedJson(text: string): string | undefined {
  const known = recent.find((one) => one.text === text) ?? { text, indented: indent(text) }
  recent = [known, ...recent.filter((one) => one !== known)].slice(0, RECENT_MAX)
  return known.indented
}

/**
 * Writes `text` with the white space of `model`, an earlier version of it. Unchanged tokens keep
 * their spacing, and new ones are spaced like similar ones. Both texts must be like JSON.
 */
export function spacedLike(text: string, model: string): string {
  const old = tokensOf(model)
  const now = tokensOf(text)
  // The gap at index i comes before token i.
  const gaps = model.split(TOKEN)
  const typed = text.split(TOKEN)
  let usual: ReadonlyMap<string, string | undefined> | undefined
  const origins = originsOf(old, now)
  const gapBefore = (i: number): string | undefined => {
    const origin = origins[i] ?? -1
    if (old[origin] === now[i] && old[origin - 1] === now[i - 1]) return gaps[origin]
    // JSON never has two values in a row, so the space between them is a part of the text.
    if (isValue(now[i - 1]) && isValue(now[i])) return typed[i]?.replace(/\s*\n\s*/, ' ')
    const place = placeOf(now, i)
    if (origin !== -1 && placeOf(old, origin) === place) return gaps[origin]
    usual ??= new Map(old.map((_, at) => [placeOf(old, at), gaps[at]]))
    return usual.get(place) ?? (place === 'after ,' ? usual.get('after :') : '')
  }
  return now.map((token, i) => (gapBefore(i) ?? '') + token).join('') + (gaps.at(-1) ?? '')
}

function indent(text: string): string | undefined {
  if (!isJson(text)) return undefined
  const parts: string[] = []
  let depth = 0
  let previous = ''
  for (const token of tokensOf(text)) {
    if (opens(previous) && ++depth > DEPTH_MAX) return undefined
    if (closes(token)) depth--
    if (previous === ':') parts.push(' ')
    else if (previous === ',' || opens(previous) !== closes(token)) parts.push(BREAKS[depth] ?? '')
    parts.push(token)
    previous = token
  }
  return parts.join('')
}

function tokensOf(text: string): string[] {
  return text.match(TOKEN) ?? []
}

/** Names the kind of gap before a token, such as "after ,". */
function placeOf(tokens: readonly string[], i: number): string {
  const previous = tokens[i - 1]
  const token = tokens[i] ?? ''
  if (previous === undefined) return 'start'
  if (opens(previous) && closes(token)) return 'empty'
  const isAfter = opens(previous) || previous === ',' || previous === ':'
  return isAfter ? `after ${previous}` : `before ${token}`
}

function isValue(token: string | undefined): boolean {
  return token !== undefined && !PUNCTUATION.test(token)
}

function opens(token: string): boolean {
  return token === '{' || token === '['
}

function closes(token: string): boolean {
  return token === '}' || token === ']'
}
