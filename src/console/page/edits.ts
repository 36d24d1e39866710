/** Finds the edits between two versions of a list of lines or tokens, and merges edits. */

import { diffArrays } from 'diff'

/** Limits the search for the smallest edits, which would otherwise freeze the page. */
const EFFORT = { maxEditLength: 1000, timeout: 1000 }

/** Replaces the old items from `start` up to `end`. */
interface Edit {
  readonly start: number
  readonly end: number
  readonly items: readonly string[]
}

/** Returns for each new item the index of the old one that it is or replaces; -1 if it is added. */
export function originsOf(old: readonly string[], now: readonly string[]): number[] {
  const origins: number[] = []
  let at = 0
  for (const { start, end, items } of editsOf(old, now)) {
    while (at < start) origins.push(at++)
    items.forEach((_, i) => origins.push(start + i < end ? start + i : -1))
    at = end
  }
  while (at < old.length) origins.push(at++)
  return origins
}

/** Applies both sides' edits to `base`. Returns undefined if they differ on the same item. */
export function merged(
  base: readonly string[],
  mine: readonly string[],
  theirs: readonly string[],
): string[] | undefined {
  const edits = [...editsOf(base, mine), ...editsOf(base, theirs)]
  const parts: (readonly string[])[] = []
  let last: Edit = { start: -1, end: 0, items: [] }
  for (const edit of edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    const isSamePlace = edit.start === last.start && edit.end === last.end
    if (isSamePlace && JSON.stringify(edit.items) === JSON.stringify(last.items)) continue
    if (isSamePlace || edit.start < last.end) return undefined
    parts.push(base.slice(last.end, edit.start), edit.items)
    last = edit
  }
  return [...parts, base.slice(last.end)].flat()
}

function editsOf(old: readonly string[], now: readonly string[]): Edit[] {
  const shared = Math.min(old.length, now.length)
  let head = 0
  let tail = 0
  while (head < shared && old[head] === now[head]) head++
  while (head + tail < shared && old.at(-1 - tail) === now.at(-1 - tail)) tail++
  const removed = old.slice(head, old.length - tail)
  const added = now.slice(head, now.length - tail)
  const parts = diffArrays(removed, added, EFFORT)
  if (parts === undefined) return [{ start: head, end: head + removed.length, items: added }]
  const edits: Edit[] = []
  let at = head
  for (const part of parts) {
    const end = part.added ? at : at + part.count
    if (part.added || part.removed) {
      // A removal and the addition next to it are one replacement.
      const open = edits.at(-1)?.end === at ? edits.pop() : undefined
      edits.push({
        start: open?.start ?? at,
        end,
        items: part.added ? part.value : (open?.items ?? []),
      })
    }
    at = end
  }
  return edits
}
