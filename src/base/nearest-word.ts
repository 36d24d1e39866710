/** Suggests a known word for a mistyped one. */

const EDITS_MAX = 3
/** More than this share of the longer word must need no edit, or the word is not suggested. */
const SIMILARITY_MIN = 0.4
const MISSPELLED_LENGTH_MIN = 4

/** Returns the word that needs the fewest edits, and the first in alphabetical order on a tie. */
export function nearestWord(typed: string, words: readonly string[]): string | undefined {
  let nearest: string | undefined
  let fewest = EDITS_MAX + 1
  for (const word of words.toSorted()) {
    if (Math.abs(word.length - typed.length) > EDITS_MAX) continue
    const edits = editsBetween(typed, word)
    const length = Math.max(word.length, typed.length)
    if (edits < fewest && (length - edits) / length > SIMILARITY_MIN) {
      nearest = word
      fewest = edits
    }
  }
  return nearest
}

/** Returns the word that is one edit away. Short words are too often like that by chance. */
export function misspelledWord(typed: string, words: readonly string[]): string | undefined {
  if (typed.length < MISSPELLED_LENGTH_MIN) return undefined
  return words.find(
    (word) =>
      word[0] === typed[0] &&
      Math.abs(word.length - typed.length) <= 1 &&
      editsBetween(typed, word) === 1,
  )
}

/** Counts insertions, deletions, replacements, and swaps of two neighbors. */
function editsBetween(a: string, b: string): number {
  const rows: number[][] = []
  const at = (i: number, j: number): number => rows[i]?.[j] ?? Math.max(i, j)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    rows[i] = row
    for (let j = 1; j <= b.length; j++) {
      const replaced = at(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1)
      const isSwap = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      const swapped = isSwap ? at(i - 2, j - 2) + 1 : Infinity
      row.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, replaced, swapped))
    }
  }
  return at(a.length, b.length)
}
