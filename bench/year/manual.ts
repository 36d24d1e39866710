/** Reads commands from the manual, so that a run does what the pages say today. */

import { readFileSync } from 'node:fs'

/** Returns the first code block after a heading of a page in `docs`. */
export function block(page: string, heading: string): string {
  const text = after(readFileSync(`docs/${page}.md`, 'utf8'), `## ${heading}\n`)
  return before(after(after(text, '```'), '\n'), '```')
}

export function before(text: string, mark: string): string {
  return text.slice(0, indexOf(text, mark))
}

export function after(text: string, mark: string): string {
  return text.slice(indexOf(text, mark) + mark.length)
}

/** Returns the first line that contains `mark`. */
export function lineWith(text: string, mark: string): string {
  const start = text.lastIndexOf('\n', indexOf(text, mark)) + 1
  return text.slice(start).split('\n')[0]!
}

export function replaced(text: string, mark: string, replacement: string): string {
  indexOf(text, mark)
  return text.replaceAll(mark, replacement)
}

function indexOf(text: string, mark: string): number {
  const at = text.indexOf(mark)
  if (at === -1) throw new Error(`the manual no longer has "${mark.trim()}"; update bench/year`)
  return at
}
