/** `quorate __complete SHELL LINE [REPLACED]`: answers the completion scripts. */

import { print } from '../process/output.ts'
import { positionOf, type Candidate } from './position.ts'
import { quotedForBash, splitLine, type Shell } from '../syntax/shell-words.ts'

/** Control characters, direction marks and invalid UTF-8: a shell cannot show them faithfully. */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\p{Bidi_Control}\p{Zl}\p{Zp}\p{Co}]/u
const MAX_CANDIDATES = 200

/** `replaced` is the end of the line that bash replaces: it starts after `=`, `:` or a quote. */
export async function complete([name, line = '', replaced = '']: readonly string[]): Promise<0> {
  const shell: Shell = name === 'zsh' || name === 'fish' ? name : 'bash'
  const { words, current } = splitLine(line, shell, process.env)
  const { names, value, lead, allowsDash, connection } = positionOf(words.slice(1), current)
  const { kind, choices = [] } = value ?? {}
  if (kind === 'file' || kind === 'folder' || kind === 'program') {
    print([kind])
    return 0
  }
  const values: Candidate[] = choices.map((text) => ({ text }))
  const fetched =
    kind === undefined
      ? []
      : await (
          await import('./cluster-names.ts')
        ).clusterNames(kind, current.slice(lead.length), connection)
  const matches = [...names, ...values, ...fetched]
    .map((one) => ({ ...one, text: lead + one.text }))
    .filter(({ text }) => text.startsWith(current) && !UNPRINTABLE.test(text))
    .filter(({ text }) => allowsDash || !text.startsWith('-'))
  const candidates = bounded(matches)
  if (shell !== 'bash') print(['words', ...candidates.map(describedLine)])
  else print(['words', ...bashLines(candidates, line.slice(0, line.length - replaced.length))])
  return 0
}

/** Keeps the first and the last in order, so that the common prefix stays the same. */
function bounded(matches: readonly Candidate[]): readonly Candidate[] {
  const sorted = matches.toSorted((a, b) => Number(a.text > b.text) - Number(a.text < b.text))
  const unique = sorted.filter(({ text }, at) => text !== sorted[at - 1]?.text)
  return unique.filter((_, at) => at < MAX_CANDIDATES - 1 || at === unique.length - 1)
}

function describedLine({ text, help = '' }: Candidate): string {
  return help === '' || UNPRINTABLE.test(help) ? text : `${text}\t${help}`
}

function bashLines(candidates: readonly Candidate[], keptLine: string): string[] {
  const { current: kept, openQuote } = splitLine(keptLine, 'bash', {})
  return candidates.map(({ text }) =>
    quotedForBash(text.slice(kept.length), openQuote, candidates.length === 1),
  )
}
