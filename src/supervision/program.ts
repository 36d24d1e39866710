/** Starts the program that a command was given. */

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such program; check its name and PATH',
  EACCES: 'it is not an executable file',
}

export interface ProgramOptions {
  /** Added to the program's environment. */
  readonly variables?: Readonly<Record<string, string>>
  /** As in etcdctl, a program gets no input by default. */
  readonly hasInput?: boolean
}

export interface StartedProgram {
  readonly child: ChildProcess
  /** The exit code as a shell reports it. Rejects if the program cannot start. */
  readonly exitCode: Promise<number>
}

export function startProgram(
  [program = '', ...args]: readonly string[],
  { variables, hasInput = false }: ProgramOptions,
  hasOwnSession = false,
): StartedProgram {
  const child = spawn(program, args, {
    env: { ...process.env, ...variables },
    stdio: [hasInput ? 'inherit' : 'ignore', 'inherit', 'inherit'],
    detached: hasOwnSession,
  })
  const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals]>
  const exitCode = exited.then(
    ([code, signal]) => code ?? 128 + constants.signals[signal],
    (error: NodeJS.ErrnoException) => {
      throw new Error(`cannot run ${program}: ${REASONS[error.code ?? ''] ?? error.message}`)
    },
  )
  return { child, exitCode }
}

/** Runs a program in this process's group, and forwards no signals to it. */
export function runProgram(
  command: readonly string[],
  variables: Readonly<Record<string, string>>,
): Promise<number> {
  return startProgram(command, { variables }).exitCode
}
