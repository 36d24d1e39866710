/** Detects optional tools that check a kind of file. */

import { execFileSync } from 'node:child_process'

/** Returns undefined when the tool runs, or else a suffix for the skipped test's name. */
export function missingTool(tool: string, ...args: string[]): string | undefined {
  try {
    execFileSync(tool, args, { stdio: 'ignore' })
    return undefined
  } catch {
    return ` (skipped: no ${tool} in PATH)`
  }
}
