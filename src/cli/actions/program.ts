/** Runs the program that `watch` or `lock` was given. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such program; check its name and PATH',
  EACCES: 'it is not an executable file',
}

/** Returns the exit code as a shell reports it. As in etcdctl, the program gets no input. */
export async function runProgram(
  [program = '', ...args]: readonly string[],
  variables: Readonly<Record<string, string>>,
): Promise<number> {
  const env = { ...process.env, ...variables }
  const child = spawn(program, args, { env, stdio: ['ignore', 'inherit', 'inherit'] })
  const exited = once(child, 'exit').catch((error: NodeJS.ErrnoException) => {
    throw new Error(`cannot run ${program}: ${REASONS[error.code ?? ''] ?? error.message}`)
  })
  const [code, signal] = (await exited) as [number | null, NodeJS.Signals]
  return code ?? 128 + constants.signals[signal]
}
