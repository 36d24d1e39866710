/** Distinguishes a client command from a server start, which loads none of the commands. */

import { splitCommand } from './syntax/command-name.ts'

/** `quorate help get` means `quorate get --help`. */
export function inFlags(words: readonly string[]): readonly string[] {
  return words[0] === 'help' ? [...words.slice(1), '--help'] : words
}

/** Returns the exit code of the command in `words`, or undefined if they name none. */
export async function runCommand(words: readonly string[]): Promise<number | undefined> {
  if (splitCommand(words, 'any').name === undefined) return undefined
  const { dispatch } = await import('./dispatch.ts')
  return dispatch(words)
}
