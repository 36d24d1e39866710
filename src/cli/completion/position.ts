/** Works out from the tables which word belongs at the cursor. */

import type { FlagSpec, ValueSpec } from '../syntax/command-spec.ts'
import { COMMANDS } from '../command-table.ts'
import { outlinesOf, serverFlags, type Outline } from '../syntax/outline.ts'
import { CONNECTION_FLAGS, HEX_FLAG, writeOutFlag } from '../syntax/global-flags.ts'

export interface Candidate {
  readonly text: string
  readonly help?: string
}

export interface CursorPosition {
  /** Commands or flags that fit here. */
  readonly names: readonly Candidate[]
  /** The argument or flag whose value belongs here. */
  readonly value?: ValueSpec | undefined
  /** `--flag=`, if the value is in the same word as its flag. */
  readonly lead: string
  readonly allowsDash: boolean
  /** The connection flags of the line. */
  readonly connection: readonly string[]
}

const HELP: FlagSpec = { syntax: '-h, --help', help: 'print help' }
const SHARED = [writeOutFlag(), HEX_FLAG, ...CONNECTION_FLAGS, HELP]

/** `words` come after the program's name and before `current`. */
export function positionOf(words: readonly string[], current: string): CursorPosition {
  const subcommands = outlinesOf(COMMANDS)
  const flags = Object.values(serverFlags()).flat()
  const root: Outline = { name: '', summary: '', args: [], flags, subcommands }
  const connection: string[] = []
  let command = root
  let argCount = 0
  let isAfterDashes = false
  let isServer = false
  let pending: FlagSpec | undefined
  for (const word of words[0] === 'help' ? words.slice(1) : words) {
    const flag: FlagSpec | undefined = pending ?? flagNamed(word, command)
    if (isAfterDashes) argCount++
    else if (pending === undefined && word === '--') isAfterDashes = true
    else if (pending !== undefined || word.startsWith('-')) {
      if (flag !== undefined && CONNECTION_FLAGS.includes(flag)) connection.push(word)
      if (flag !== undefined && flags.includes(flag)) isServer = true
      pending = !pending && flag?.syntax.endsWith('>') && !word.includes('=') ? flag : undefined
    } else if (command.subcommands.length === 0) argCount++
    else command = subcommandNamed(word, command)
  }
  const base = { names: [], lead: '', allowsDash: true, connection }
  if (pending !== undefined) return { ...base, value: pending }
  if (!isAfterDashes && (current.startsWith('-') || (isServer && command === root))) {
    const [lead] = /^[^=]*=/.exec(current) ?? []
    if (lead !== undefined) return { ...base, lead, value: withChoices(flagNamed(lead, command)) }
    const offered = [...command.flags, ...(command === root ? [HELP] : SHARED)]
    const names = offered.map((flag) => ({ text: namesOf(flag).at(-1) ?? '', help: flag.help }))
    return { ...base, names }
  }
  const { args } = command
  const rest = args.at(-1)?.syntax.includes('...') ? args.at(-1) : undefined
  return {
    ...base,
    names: command.subcommands.map(({ name, summary }) => ({ text: name, help: summary })),
    // The arguments of a program are most often files.
    value: args[argCount] ?? (rest?.kind === 'program' ? { ...rest, kind: 'file' } : rest),
    allowsDash: isAfterDashes,
  }
}

function namesOf({ syntax }: FlagSpec): string[] {
  return syntax.split(/,? /).filter((part) => part.startsWith('-'))
}

function flagNamed(word: string, command: Outline): FlagSpec | undefined {
  const [name = ''] = word.split('=')
  return [...command.flags, ...SHARED].find((flag) => namesOf(flag).includes(name))
}

/** A switch takes a value only after `=`. */
function withChoices(flag: FlagSpec | undefined): FlagSpec | undefined {
  return flag?.syntax.endsWith('>') === false ? { ...flag, choices: ['true', 'false'] } : flag
}

/** Accepts abbreviations. An unknown command has nothing to complete. */
function subcommandNamed(word: string, { subcommands }: Outline): Outline {
  const longer = subcommands.filter(({ name }) => name.startsWith(word))
  const found = longer.length === 1 ? longer[0] : longer.find(({ name }) => name === word)
  return found ?? { name: word, summary: '', args: [], flags: [], subcommands: [] }
}
