/** Python for tests that install a client and its dependencies. */

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { findProgram, programOf, type Found } from './programs.ts'

/** A python3 that has `pip`. */
export function findPython(): Found {
  return findProgram('python3')
}

/** Creates a Python environment with these packages in `folder`, and returns its path. */
export function pythonWith(folder: string, packages: readonly string[], timeoutMs: number): string {
  const options = { stdio: 'pipe', timeout: timeoutMs } as const
  execFileSync(programOf(findPython()).path, ['-m', 'venv', join(folder, 'own')], options)
  const own = join(folder, 'own/bin/python')
  execFileSync(own, ['-m', 'pip', 'install', '--quiet', '--no-compile', ...packages], options)
  return own
}
