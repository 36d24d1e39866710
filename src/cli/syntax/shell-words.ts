/** Splits an unfinished command line into words without running any of it, and quotes for bash. */

export type Shell = 'bash' | 'zsh' | 'fish'
type Quote = '' | '"' | "'"

export interface SplitLine {
  /** The finished words, with the program's name. */
  readonly words: readonly string[]
  /** The word at the cursor, so far. */
  readonly current: string
  readonly openQuote: Quote
}

const VARIABLE = /^\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/

/** Removes quotes, and expands `~/` and exported variables in the finished words. */
export function splitLine(line: string, shell: Shell, env: NodeJS.ProcessEnv): SplitLine {
  const words: string[] = []
  let word: { typed: string; expanded: string } | undefined
  let quote: Quote = ''
  const add = (typed: string, expanded = typed): void => {
    word = { typed: (word?.typed ?? '') + typed, expanded: (word?.expanded ?? '') + expanded }
  }
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at)
    const next = line.charAt(at + 1)
    const variable = char === '$' && quote !== "'" ? VARIABLE.exec(line.slice(at)) : null
    if (char === '\\' && isEscapable(next, quote, shell)) {
      if (next !== '\n') add(next)
      at++
    } else if (variable !== null) {
      add(variable[0], env[variable[1] ?? variable[2] ?? ''] ?? variable[0])
      at += variable[0].length - 1
    } else if (char === quote) {
      quote = ''
    } else if (quote !== '') {
      add(char)
    } else if (char === '"' || char === "'") {
      quote = char
      add('')
    } else if (/[ \t\n]/.test(char)) {
      if (word !== undefined) words.push(word.expanded)
      word = undefined
    } else {
      add(char, word === undefined && char + next === '~/' ? env['HOME'] : char)
    }
  }
  return { words, current: word?.typed ?? '', openQuote: quote }
}

/** `char` is empty at the end of the line, where a backslash still waits for its character. */
function isEscapable(char: string, quote: Quote, shell: Shell): boolean {
  if (quote === "'") return shell === 'fish' && "\\'".includes(char)
  return quote === '' || '\\"$`\n'.includes(char)
}

/** bash inserts a candidate as it is, so it must be quoted for the place where it goes. */
export function quotedForBash(text: string, openQuote: Quote, isOnlyMatch: boolean): string {
  if (openQuote === '') return text.replaceAll(/[^\w/.,:=@%+\-\u0080-\uffff]/g, '\\$&')
  const inner =
    openQuote === "'"
      ? text.replaceAll("'", "'\\''")
      : text.replaceAll(/["$`\\]/g, '\\$&').replaceAll('!', '"\\!"')
  // Readline merges a leading quote with the open one, and takes a trailing one as the closing one.
  const opening = inner.startsWith(openQuote) ? openQuote : ''
  return opening + inner + (isOnlyMatch && inner.endsWith(openQuote) ? openQuote : '')
}
