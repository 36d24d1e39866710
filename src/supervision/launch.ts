/** Spawns a program on the current thread. The types here can be sent to a thread or a process. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants as files, statSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such program; check its name and PATH',
  EACCES: 'it is not an executable file',
}
/** Node cannot start a child that ignores a signal, but a shell can. */
const IGNORING_HANG_UP = ['/bin/sh', '-c', 'trap "" HUP; exec "$@"', 'sh']

export interface Launch {
  readonly command: readonly string[]
  readonly env: NodeJS.ProcessEnv
  readonly hasInput: boolean
  readonly ignoresHangUp: boolean
}

export interface ProgramExit {
  /** The exit code as a shell reports it, which is 128 plus the signal's number after a signal. */
  readonly code: number
}

export interface StartedProgram {
  readonly pid: number
  readonly exit: Promise<ProgramExit>
}

/** A thread or process that starts a program sends `failed`, or `started` and later `exited`. */
export type LaunchReport =
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'started'; readonly pid: number }
  | { readonly kind: 'exited'; readonly exit: ProgramExit }

export function exitBySignal(killedBy: number): ProgramExit {
  return { code: 128 + killedBy }
}

/** Rejects if the program cannot start. */
export async function spawnProgram(launch: Launch): Promise<StartedProgram> {
  const { command, env, hasInput, ignoresHangUp } = launch
  // A shell would report a missing program as an exit with 127, so such a one is spawned directly.
  const needsShell = ignoresHangUp && isExecutable(command[0] ?? '', env['PATH'] ?? '')
  const [program = '', ...args] = needsShell ? [...IGNORING_HANG_UP, ...command] : command
  const stdin = hasInput ? 'inherit' : 'ignore'
  const child = spawn(program, args, { env, stdio: [stdin, 'inherit', 'inherit'] })
  if (child.pid === undefined) {
    const [error] = (await once(child, 'error')) as [NodeJS.ErrnoException]
    throw new Error(`cannot run ${program}: ${REASONS[error.code ?? ''] ?? error.message}`)
  }
  const exit = once(child, 'exit').then(([code, signal]) =>
    signal === null
      ? { code: code as number }
      : exitBySignal(constants.signals[signal as NodeJS.Signals]),
  )
  return { pid: child.pid, exit }
}

/** Follows the reports of a thread or process. Rejects if the program cannot start. */
export function followReports(
  listen: (onReport: (report: LaunchReport) => void) => void,
): Promise<StartedProgram> {
  return new Promise((onStarted, onFailed) => {
    const exit = new Promise<ProgramExit>((onExited) => {
      listen((report) => {
        if (report.kind === 'failed') onFailed(new Error(report.reason))
        else if (report.kind === 'started') onStarted({ pid: report.pid, exit })
        else onExited(report.exit)
      })
    })
  })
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
