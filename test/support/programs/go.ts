/** The go command, for tests that build a client or a suite written in Go. */

import { execFileSync } from 'node:child_process'
import { cleanEnvironment } from '../processes/child-process.ts'
import type { Found } from './programs.ts'
import { findProgram, programOf } from './programs.ts'

export function findGo(): Found {
  return findProgram('go')
}

/** Runs go in `folder` and returns its stdout. A failure's error includes stderr. */
export function goCommand(
  folder: string,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
  timeoutMs: number,
): string {
  return execFileSync(programOf(findGo()).path, args, {
    cwd: folder,
    env: cleanEnvironment(env),
    timeout: timeoutMs,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    maxBuffer: 64 * 1024 * 1024,
  })
}
