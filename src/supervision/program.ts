/** Starts a program as a child of this process. */

import { spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants as files, statSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { ignoresHangUp } from './hang-up.ts'

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such program; check its name and PATH',
  EACCES: 'it is not an executable file',
}
/** Node cannot start a child that ignores a signal, but a shell can. */
const IGNORING_HANG_UP = ['/bin/sh', '-c', 'trap "" HUP; exec "$@"', 'sh']

/** Changes to our own environment. An undefined value removes the variable. */
export type Variables = Readonly<Record<string, string | undefined>>

export interface StartedProgram {
  readonly pid: number
  /** As a shell reports it, which is 128 plus the signal's number after a signal. */
  readonly exitCode: Promise<number>
}

/** Runs a program without input, and forwards no signals to it. Returns its exit code. */
export async function runProgram(
  command: readonly string[],
  variables: Variables,
): Promise<number> {
  const program = await startProgram(command, variables, {
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  return program.exitCode
}

/** Rejects if the program cannot start. `input` needs a pipe as its standard input. */
export async function startProgram(
  command: readonly string[],
  variables: Variables,
  options: Pick<SpawnOptions, 'stdio' | 'detached'>,
  input?: string,
): Promise<StartedProgram> {
  const env = { ...process.env, ...variables }
  // A shell would report a missing program as an exit with 127, so such a one is spawned directly.
  const needsShell = ignoresHangUp() && isExecutable(command[0] ?? '', env['PATH'] ?? '')
  const [program = '', ...args] = needsShell ? [...IGNORING_HANG_UP, ...command] : command
  const child = spawn(program, args, { ...options, env })
  if (child.pid === undefined) {
    const [error] = (await once(child, 'error')) as [NodeJS.ErrnoException]
    throw new Error(`cannot run ${program}: ${REASONS[error.code ?? ''] ?? error.message}`)
  }
  // A program may exit without reading its input.
  child.stdin?.on('error', () => undefined).end(input)
  const exitCode = once(child, 'exit').then(([code, signal]) =>
    signal === null ? (code as number) : 128 + constants.signals[signal as NodeJS.Signals],
  )
  return { pid: child.pid, exitCode }
}

function isExecutable(program: string, searchPath: string): boolean {
  const inFolders = searchPath.split(':').map((folder) => join(folder, program))
  return (program.includes('/') ? [program] : inFolders).some((path) => {
    try {
      accessSync(path, files.X_OK)
      return statSync(path).isFile()
    } catch {
      return false
    }
  })
}
