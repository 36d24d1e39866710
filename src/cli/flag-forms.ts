/**
 * Reads a command's flags in every form that etcdctl takes. Commands declare plain commander options;
 * the forms that commander lacks are rewritten here, before it sees them:
 *
 *     --prefix=false, --prefix=1, -i=T     a switch with a value; also in its variable
 *     -w=json, -iwjson                     short flags with "=", and in groups
 *     --order=descend, --order=            a choice in any case; an empty one is the default
 */

import type { Command, Option } from 'commander'
import { parseBoolean, splitListProblem, visible } from '../config/texts.ts'

/** A flag as it was written. */
interface Written {
  readonly option: Option
  /** Undefined unless the flag's own word has it. */
  readonly value: string | undefined
}

const HELP = /^(?:--help|-h)=(.*)$/s

/** Replaces `command.parse`, and fails as it does. */
export function parseFlags(command: Command, words: readonly string[]): void {
  command.configureOutput({ outputError: (text, write) => write(visible(text)) })
  readVariables(command)
  const plain: string[] = []
  const rest = [...words]
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') {
      plain.push(word, ...rest)
      break
    }
    const [, help] = HELP.exec(word) ?? []
    if (help !== undefined) {
      if (switchValue(command, '--help', help)) plain.push('--help')
      continue
    }
    const flags = flagsIn(word, command.options)
    if (flags === undefined) plain.push(word)
    for (const flag of flags ?? []) plain.push(...plainForm(command, flag, rest))
  }
  command.parse(plain, { from: 'user' })
}

/** Undefined for an argument or an unknown flag, which are left to commander. */
function flagsIn(word: string, options: readonly Option[]): readonly Written[] | undefined {
  const [, name, value] = /^(--[^=]+)(?:=(.*))?$/s.exec(word) ?? []
  const option = options.find(({ long, short }) =>
    name === undefined ? short === word.slice(0, 2) : long === name,
  )
  if (option === undefined) return undefined
  const tail = word.slice(2)
  if (name !== undefined || tail === '') return [{ option, value }]
  if (tail.startsWith('=')) return [{ option, value: tail.slice(1) }]
  if (!option.isBoolean()) return [{ option, value: tail }]
  const others = flagsIn(`-${tail}`, options)
  return others && [{ option, value: undefined }, ...others]
}

/** Returns the words for commander. Takes the flag's value from `rest` if it is a word of its own. */
function plainForm(command: Command, { option, value }: Written, rest: string[]): string[] {
  const flag = option.long ?? option.flags
  if (option.isBoolean()) {
    const isOn = switchValue(command, flag, value ?? 'true')
    command.setOptionValueWithSource(option.attributeName(), isOn, 'cli')
    return []
  }
  const text = value ?? rest.shift()
  if (text === undefined) return [flag]
  const problem = splitListProblem(flag, text, rest[0])
  if (problem !== undefined) command.error(`error: ${problem}`)
  if (text === '' && option.argChoices !== undefined) return []
  const choice = option.argChoices?.find((one) => one.toLowerCase() === text.toLowerCase())
  return [`${flag}=${choice ?? text}`]
}

/** As in etcdctl, an empty variable is unset. commander would take any value of a switch for true. */
function readVariables(command: Command): void {
  for (const option of command.options) {
    const { envVar } = option
    if (envVar === undefined) continue
    const text = process.env[envVar] ?? ''
    const isOff = text === '' || (option.isBoolean() && !switchValue(command, envVar, text))
    if (isOff) delete process.env[envVar]
  }
}

function switchValue(command: Command, label: string, text: string): boolean {
  return (
    parseBoolean(text) ??
    command.error(`error: invalid value "${text}" for ${label}: expected true or false`)
  )
}
