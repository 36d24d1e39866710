/** Finds a command in the tables and runs it. */

import { visible } from '../base/visible-text.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { exitCodeOf } from './connection/client-command.ts'
import { clientOptions, OFFLINE } from './connection/client-options.ts'
import { commandOf, groupHelp } from './syntax/command-builder.ts'
import { hintFor } from './command-hints.ts'
import { splitCommand } from './syntax/command-name.ts'
import type { CommandEntry, CommandSpec, CommandTable, GroupSpec } from './syntax/command-spec.ts'
import { COMMANDS } from './command-table.ts'
import { parseFlags } from './syntax/flag-forms.ts'
import { Input } from './process/input.ts'
import { handleOutputErrors } from './process/output-errors.ts'
import { warn } from './process/output.ts'
import { hideSecretsInTitle } from './process/process-title.ts'
import { withRawBytes } from './process/raw-text.ts'

/** Returns the exit code, or undefined if `words` name no command. */
export async function dispatch(words: readonly string[]): Promise<number | undefined> {
  const { name, rest } = splitCommand(withRawBytes(words), Object.keys(COMMANDS))
  if (name === undefined) return undefined
  handleOutputErrors()
  hideSecretsInTitle()
  // The completion scripts pass unfinished lines, whose flags must not be parsed.
  if (name === '__complete') return (await import('./completion/complete.ts')).complete(rest)
  const found = lookUp(COMMANDS, name)
  if (found !== undefined) return run(...found, rest)
  warn(`there is no command ${visible(name)}; ${hintFor(name, Object.keys(COMMANDS))}`)
  return 2
}

/** As in etcdctl, a prefix that fits only one name is enough: `compact`, `mem list`. */
function lookUp(table: CommandTable, word: string): [string, CommandEntry] | undefined {
  const entries = Object.entries(table)
  const longer = entries.filter(([name, entry]) => !entry.isExtension && name.startsWith(word))
  return entries.find(([name]) => name === word) ?? (longer.length === 1 ? longer[0] : undefined)
}

function run(name: string, entry: CommandEntry, words: readonly string[]): Promise<number> {
  return 'subcommands' in entry ? runGroup(name, entry, words) : runAction(name, entry, words)
}

async function runGroup(name: string, group: GroupSpec, words: readonly string[]): Promise<number> {
  const { subcommands } = group
  const { name: word, rest } = splitCommand(words, Object.keys(subcommands))
  if (word === undefined) {
    // etcdctl's groups print their help and succeed.
    const isMissing = group.isExtension && !words.includes('--help') && !words.includes('-h')
    process[isMissing ? 'stderr' : 'stdout'].write(groupHelp(name, group))
    return isMissing ? 2 : 0
  }
  const found = lookUp(subcommands, word)
  if (found !== undefined) return run(`${name} ${found[0]}`, found[1], rest)
  const known = Object.keys(subcommands).join(', ')
  warn(`there is no command ${name} ${visible(word)}; use one of ${known}`)
  return 2
}

function runAction(name: string, spec: CommandSpec, words: readonly string[]): Promise<number> {
  const command = commandOf(name, spec)
  const run = async (): Promise<number> => {
    const rejectsConflicts = !spec.isExtension && !spec.flagBeatsVariable
    const afterDashes = parseFlags(command, words, { rejectsConflicts })
    const { args = [] } = spec
    const extra = args.at(-1)?.syntax.includes('...') ? [] : command.args.slice(args.length)
    if (extra.length > 0) warn(`quorate: ignoring extra arguments: ${visible(extra.join(' '))}`)
    // etcdctl prompts on standard output, so the prompt becomes part of a redirected result.
    const isLikeEtcdctl = !spec.isExtension && command.getOptionValue('context') === undefined
    const input = new Input(isLikeEtcdctl ? process.stdout : process.stderr)
    const options = spec.isOffline ? OFFLINE : await clientOptions(command.opts(), input)
    const client = new EtcdClient(options)
    const parsed = { args: command.processedArgs as never, flags: command.opts<never>() }
    try {
      const action = await spec.load()
      return (await action({ ...parsed, afterDashes, command, options, client, input })) ?? 0
    } finally {
      await client.close()
    }
  }
  return exitCodeOf(command, run, spec.failureCode)
}
