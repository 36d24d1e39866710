/** Runs a client command: turns its outcome into an exit code, and its error into a message. */

import { CommanderError, type Command } from 'commander'
import { reasonOf } from '../../base/reason.ts'
import { UsageError } from '../../base/usage-error.ts'
import { visible } from '../../base/visible-text.ts'
import { SPACE_ADVICE, STANDBY_SPACE_ADVICE } from '../../client/errors/no-room.ts'
import { REFUSAL_TEXTS } from '../../client/errors/refusals.ts'
import { warn } from '../process/output.ts'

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

/**
 * Adds the context to each command that `text` advises, so that it goes to the same cluster. Advice
 * that may be meant for another cluster stays as it is.
 */
export function withContext(text: string, command: Command): string {
  const { context } = command.opts<{ context?: string }>()
  const hasTwoClusters = command.options.some(({ long = '' }) => /^--(from|dest)-user$/.test(long))
  if (context === undefined || hasTwoClusters) return text
  return text.replaceAll(
    /"quorate (?!context|promote|standby)/g,
    (start) => `${start}--context ${context} `,
  )
}

/** Appends advice to a server's error that does not say what to do, and adds the context. */
export function withHint(reason: string, command: Command): string {
  const hint = hintFor(reason, command)
  return withContext(hint === undefined ? reason : `${reason}: ${hint}`, command)
}

function hintFor(reason: string, command: Command): string | undefined {
  if (reason.endsWith(REFUSAL_TEXTS['user-empty'])) {
    const hasSource = command.options.some(({ long }) => long === '--from-user')
    if (!hasSource && command.getOptionValue('context') !== undefined)
      return 'run "quorate login", or log in with --user name'
    return `log in with --user name:password${hasSource ? ', or --from-user for the source' : ''}`
  }
  if (reason.endsWith('context deadline exceeded')) {
    return 'check "quorate health --cluster", or raise --command-timeout'
  }
  if (reason.endsWith(REFUSAL_TEXTS['no-space'])) {
    return reason.includes('the standby: ') ? STANDBY_SPACE_ADVICE : SPACE_ADVICE
  }
  return undefined
}

/**
 * Makes a signal a successful exit, for commands that run until they are stopped. The first process
 * of a container only receives the signals that it listens for. Pass `failure` if an interruption
 * leaves the command's work unfinished.
 */
export function exitOnSignal(failure?: string): void {
  const exit = (): never => {
    if (failure !== undefined) warn(failure)
    process.exit(failure === undefined ? 0 : 1)
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, exit)
}
