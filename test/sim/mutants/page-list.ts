/** The list in docs/development/mutants.md. Each mutant's line is rewritten when it is tried. */

import type { Mutant } from './mutant.ts'
import type { Outcome } from './trial.ts'

export const LIST_BEGIN = '<!-- The list that follows is written by `npm run sim:mutants`. -->'
export const LIST_END = '<!-- End of the list. -->'

/** Returns the page with new lines for tried mutants, and without those of removed mutants. */
export function withLines(
  page: string,
  mutants: readonly Mutant[],
  outcomes: ReadonlyMap<string, Outcome>,
): string {
  const [before, rest] = split(page, LIST_BEGIN)
  const [old, after] = split(rest, LIST_END)
  const kept = new Map(old.split('\n').map((line) => [nameOf(line), line]))
  const lines = mutants.flatMap((mutant) => {
    const outcome = outcomes.get(mutant.name)
    const line = outcome === undefined ? kept.get(mutant.name) : lineOf(mutant, outcome)
    return line === undefined ? [] : [line]
  })
  return `${before}${LIST_BEGIN}\n\n${lines.join('\n')}\n\n${LIST_END}${after}`
}

/** Returns the seed that the page lists for a mutant. */
export function listedSeed(page: string, name: string): number | undefined {
  const line = page.split('\n').find((one) => nameOf(one) === name)
  const seed = /, seed (\d+) \([\w-]+\)\.$/.exec(line ?? '')?.[1]
  return seed === undefined ? undefined : Number(seed)
}

function split(text: string, marker: string): [string, string] {
  const at = text.indexOf(marker)
  if (at === -1) throw new Error(`the mutants page lacks its marker: ${marker}`)
  return [text.slice(0, at), text.slice(at + marker.length)]
}

function nameOf(line: string): string | undefined {
  return /^- `([^`]+)`/.exec(line)?.[1]
}

function lineOf({ name, bug }: Mutant, outcome: Outcome): string {
  return `- \`${name}\`: ${withoutSource(bug)}. ${verdictOf(outcome)}`
}

/** Strips the bug's source, which the catalogue keeps next to the patch. */
function withoutSource(bug: string): string {
  return bug.replace(/ \([^()]*\)$/, '')
}

function verdictOf(outcome: Outcome): string {
  if (outcome.type === 'survived') return `**Survives** ${outcome.schedules} schedules.`
  const { by, seed, profile } = outcome
  return `Caught by _${by}_, seed ${seed} (${profile}).`
}
