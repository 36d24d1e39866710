/**
 * The commands beside the server itself: `quorate put …`, `quorate restore …`. Each is a module of its
 * own, loaded when it is asked for, so that a start of the server reads none of them.
 */

import { Command, CommanderError } from 'commander'
import { visible } from '../config/texts.ts'
import { splitCommand } from './command-name.ts'

type Run = (words: readonly string[]) => Promise<number>

const COMMANDS: Readonly<Record<string, () => Promise<Run>>> = {
  put: async () => (await import('./put-command.ts')).runPut,
  get: async () => (await import('./get-command.ts')).runGet,
  del: async () => (await import('./del-command.ts')).runDel,
  watch: async () => (await import('./watch-command.ts')).runWatch,
  status: async () => (await import('./status-command.ts')).runStatus,
  health: async () => (await import('./health-command.ts')).runHealth,
  service: async () => (await import('./service/service-command.ts')).runService,
  backup: async () => (await import('./backup-command.ts')).runBackup,
  import: async () => (await import('./import-command.ts')).runImportCommand,
  restore: async () => (await import('./restore-command.ts')).runRestore,
}

export const COMMAND_NAMES: readonly string[] = Object.keys(COMMANDS)

/** Names that other servers have for starting. */
const START_WORDS = [
  'agent',
  'daemon',
  'dev',
  'etcd',
  'listen',
  'run',
  'serve',
  'server',
  'start',
  'up',
]

/** As other programs have them: `quorate help get` is `quorate get --help`. */
export function inFlags([first, ...others]: readonly string[]): readonly string[] {
  if (first === 'help') return [...others, '--help']
  if (first === 'version') return ['--version', ...others]
  return first === undefined ? [] : [first, ...others]
}

/** The exit code of the command that `words` ask for; undefined when they ask for none. */
export async function runCommand(words: readonly string[]): Promise<number | undefined> {
  const { name, rest } = splitCommand(words, COMMAND_NAMES)
  if (name === undefined) return undefined
  if (!Object.hasOwn(COMMANDS, name)) {
    process.stderr.write(`there is no command ${visible(name)}; ${hintFor(name)}\n`)
    return 2
  }
  const run = await COMMANDS[name]?.()
  return run?.(rest)
}

function hintFor(name: string): string {
  if (START_WORDS.includes(name.toLowerCase())) return '"quorate" alone starts the server'
  if (/^\d+$/.test(name)) return `did you mean --port ${name}?`
  const program = new Command().exitOverride().configureOutput({ writeErr: () => undefined })
  for (const known of COMMAND_NAMES) program.command(known)
  try {
    program.parse([name], { from: 'user' })
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    const [, nearest] = /Did you mean (?:one of )?([a-z]+)/.exec(error.message) ?? []
    if (nearest !== undefined) return `did you mean ${nearest}?`
  }
  return 'see --help, or use etcdctl, which has more'
}
