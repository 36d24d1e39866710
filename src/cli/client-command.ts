/** Runs a client command: turns its outcome into an exit code, and its error into a message. */

import { CommanderError, type Command, type Option } from 'commander'
import { reasonOf } from '../base/reason.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { visible } from '../config/texts.ts'
import { clientOptions } from './client-options.ts'
import { addConnectionFlags, globalFlagOf } from './command-builder.ts'
import { parseFlags } from './flag-forms.ts'
import { warn } from './output.ts'
import { withVariableInHelp } from './tables/global-flags.ts'
import { UsageError } from './usage-error.ts'

// Standalone commands import all that they need from this module.
export { clientOptions, type ClientFlags } from './client-options.ts'
export { clientCommand } from './command-builder.ts'
export { UsageError } from './usage-error.ts'
export { parseDuration, parseEndpoints, parseTimeout, parseWholeNumber } from './value-parsers.ts'

/** Adds the connection flags to a standalone command, parses `words`, and runs it. */
export function runClientCommand(
  command: Command,
  words: readonly string[],
  run: (client: ClientOptions, args: readonly string[]) => Promise<number>,
): Promise<number> {
  addConnectionFlags(command)
  return exitCodeOf(command, async () => {
    parseFlags(command, words)
    return run(await clientOptions(command.opts()), command.args)
  })
}

/** Returns the result of `run`. If it throws, returns 2 for wrong usage and else `failureCode`. */
export async function exitCodeOf(
  command: Command,
  run: () => Promise<number>,
  failureCode = 1,
): Promise<number> {
  try {
    return await run()
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    warn(`Error: ${visible(withHint(reasonOf(error), command))}`)
    return error instanceof UsageError ? 2 : failureCode
  }
}

function exitQuietly(): never {
  process.exit(0)
}

/** Appends advice to a server's error that does not say what to do. */
export function withHint(reason: string, command: Command): string {
  const hint = hintFor(reason, command)
  return hint === undefined ? reason : `${reason}: ${hint}`
}

function hintFor(reason: string, { options }: Command): string | undefined {
  if (reason.endsWith('user name is empty')) {
    const hasSource = options.some(({ long }) => long === '--from-user')
    return `log in with --user name:password${hasSource ? ', or --from-user for the source' : ''}`
  }
  if (reason.endsWith('context deadline exceeded')) {
    return 'check "quorate health --cluster", or raise --command-timeout'
  }
  if (reason.endsWith('database space exceeded')) {
    return 'compact the history, then run "quorate alarm disarm"'
  }
  return undefined
}

/**
 * Makes a signal a successful exit, for commands that run until they are stopped. The first process
 * of a container only receives the signals that it listens for.
 */
export function exitOnSignal(): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, exitQuietly)
}

/** Declares a connection flag of a standalone command. Its `ETCDCTL_*` variable works too. */
export function option(syntax: string, help: string): Option {
  return globalFlagOf(withVariableInHelp({ syntax, help })).helpGroup('Connection:')
}
