/** Describes the server and all commands in one form, for completion and the manual. */

import type { Command } from 'commander'
import { SHORTHAND_HELP } from '../config/command-line.ts'
import { environmentNameOf, FLAG_GROUPS } from '../config/flags.ts'
import type { Flag } from '../config/flags/flag.ts'
import type { CommandEntry, CommandTable, FlagSpec, ValueKind, ValueSpec } from './command-spec.ts'
import { shownIn } from './command-table.ts'
import { writeOutFlag } from './tables/global-flags.ts'

export interface Outline {
  readonly name: string
  readonly summary: string
  readonly details?: string | undefined
  readonly args: readonly ValueSpec[]
  /** Excludes the connection flags. */
  readonly flags: readonly FlagSpec[]
  readonly subcommands: readonly Outline[]
}

export interface ServerFlag extends FlagSpec {
  readonly variable?: string
}

const KIND_OF_PLACEHOLDER: Readonly<Record<string, ValueKind>> = {
  file: 'file',
  folder: 'folder',
  program: 'program',
}

/** Leaves out hidden commands. With `only`, loads no other command's code to learn its flags. */
export function outlinesOf(table: CommandTable, only?: readonly string[]): Promise<Outline[]> {
  return Promise.all(shownIn(table).map(([name, entry]) => outlineOf(name, entry, only)))
}

async function outlineOf(
  name: string,
  entry: CommandEntry,
  only: readonly string[] | undefined,
): Promise<Outline> {
  const { summary, description, details = description } = entry
  const bare = { name, summary, details, args: [], flags: [], subcommands: [] }
  if ('subcommands' in entry) return { ...bare, subcommands: await outlinesOf(entry.subcommands) }
  if ('load' in entry) {
    const { args = [], flags = [], formats } = entry
    return { ...bare, args, flags: formats?.length ? [...flags, writeOutFlag(formats)] : flags }
  }
  const command = only?.includes(name) === false ? undefined : await entry.loadDeclaration?.()
  if (command === undefined) return bare
  const declared = outlineOfCommand(command)
  return { ...declared, summary, details: command.description() || undefined }
}

function outlineOfCommand(command: Command): Outline {
  return {
    name: command.name().split(' ').at(-1) ?? '',
    summary: command.description().replace(/\.$/, ''),
    args: command.registeredArguments.map((arg) => {
      const name = arg.name() + (arg.variadic ? '...' : '')
      return valueOf(arg.required ? `<${name}>` : `[${name}]`, arg.description)
    }),
    flags: command.options.map((option) => ({
      ...valueOf(option.flags, option.description, option.argChoices),
      default: option.defaultValueDescription ?? (option.defaultValue as unknown),
      isRequired: option.mandatory,
    })),
    subcommands: command.commands.map(outlineOfCommand),
  }
}

function valueOf(syntax: string, help: string, choices?: readonly string[]): ValueSpec {
  const kind = KIND_OF_PLACEHOLDER[/[<[](\w+)/.exec(syntax)?.[1] ?? '']
  return { syntax, help, ...(kind && { kind }), ...(choices && { choices }) }
}

/** Returns the server's flags by the groups of `quorate --help`. */
export function serverFlags(): Readonly<Record<string, readonly ServerFlag[]>> {
  const groups = Object.entries(FLAG_GROUPS).map(([title, flags]): [string, ServerFlag[]] => [
    title,
    Object.entries(flags).map(([name, flag]) => serverFlagOf(name, flag)),
  ])
  return {
    'Single server': Object.entries(SHORTHAND_HELP).map(([syntax, help]) => ({ syntax, help })),
    ...Object.fromEntries(groups),
    Other: [{ syntax: '--version', help: 'print version information' }],
  }
}

function serverFlagOf(name: string, flag: Flag<unknown>): ServerFlag {
  const { placeholder, description, choices, shownDefault = flag.default } = flag
  const syntax = placeholder === 'true|false' ? `--${name}` : `--${name} <${placeholder}>`
  return {
    ...valueOf(syntax, description, choices),
    ...(shownDefault !== '' && { shownDefault }),
    variable: environmentNameOf(name),
  }
}
