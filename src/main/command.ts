/** The program behind `quorate`: runs a client command or a server, and loads only that one. */

import { inFlags, runCommand } from '../cli/commands.ts'
import { guardExit } from './process-exit.ts'

/** Resolves with the exit code of a client command, or with undefined if there was none. */
export async function main(): Promise<number | undefined> {
  const words = inFlags(process.argv.slice(2))
  guardExit()
  const exitCode = await runCommand(words)
  if (exitCode !== undefined) return exitCode
  const { runServerCommand } = await import('./server-command.ts')
  await runServerCommand(words)
  return undefined
}
