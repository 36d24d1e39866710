/** Computes a line diff of two texts. */

import { diffLines, type ChangeObject } from 'diff'

/** Lines of context around each change. */
const AROUND = 3
/** A larger diff would freeze the page. */
const EDITS_MAX = 1000
/** Characters of context around the change in a long line. */
const AROUND_CHARACTERS = 200

export type DifferenceLine =
  | { readonly type: 'same' | 'added' | 'removed'; readonly text: string }
  | { readonly type: 'folded'; readonly count: number }

/** Returns no lines if the texts are equal. */
export function differenceOf(before: string, after: string): DifferenceLine[] {
  if (before === after) return []
  const parts = diffLines(withEnd(before), withEnd(after), { maxEditLength: EDITS_MAX }) ?? [
    { value: withEnd(before), removed: true, added: false, count: 0 },
    { value: withEnd(after), removed: false, added: true, count: 0 },
  ]
  const lines = parts.flatMap((part, i) => linesOf(part, i === 0, i === parts.length - 1))
  return lines.map((line, i) => {
    const other = lines[line.type === 'removed' ? i + 1 : i - 1]
    const isPair =
      (line.type === 'removed' && other?.type === 'added') ||
      (line.type === 'added' && other?.type === 'removed')
    return isPair ? { ...line, text: aroundChange(line.text, other.text) } : line
  })
}

/** Shortens the start and the end that a long line shares with its other version. */
function aroundChange(text: string, other: string): string {
  const shared = Math.min(text.length, other.length)
  let head = 0
  let tail = 0
  while (head < shared && text[head] === other[head]) head++
  while (head + tail < shared && text.at(-1 - tail) === other.at(-1 - tail)) tail++
  const start = Math.max(0, head - AROUND_CHARACTERS)
  const end = text.length - Math.max(0, tail - AROUND_CHARACTERS)
  return `${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`
}

function linesOf(part: ChangeObject<string>, isFirst: boolean, isLast: boolean): DifferenceLine[] {
  const texts = part.value.replace(/\n$/, '').split('\n')
  if (part.added || part.removed) {
    return texts.map((text) => ({ type: part.added ? 'added' : 'removed', text }))
  }
  const head = isFirst ? 0 : AROUND
  const tail = isLast ? 0 : AROUND
  const same = (text: string): DifferenceLine => ({ type: 'same', text })
  if (texts.length <= head + tail + 1) return texts.map(same)
  return [
    ...texts.slice(0, head).map(same),
    { type: 'folded', count: texts.length - head - tail },
    ...texts.slice(texts.length - tail).map(same),
  ]
}

/** Adds a final newline, unless the text is empty. */
function withEnd(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`
}
