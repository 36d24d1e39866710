/** Measures the CPU time of a test file, for the table that scripts/time-reporter.mjs prints. */

import { readFileSync } from 'node:fs'

/** The kernel counts in hundredths of a second on every architecture that Node supports. */
const TICK_MS = 10

/** Returns the CPU time of this process and, on Linux, that of its children that have exited. */
export function cpuTimeMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000 + (process.platform === 'linux' ? cpuTimeOfChildrenMs() : 0)
}

function cpuTimeOfChildrenMs(): number {
  // The process's name comes before these fields, and may contain spaces.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? []
  const [user, system] = fields.slice(13, 15)
  return (Number(user) + Number(system)) * TICK_MS
}
