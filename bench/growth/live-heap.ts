/** Measures the objects and buffers that a member's main thread keeps after a full collection. */

import { LAUNCHER_SETTINGS } from '../../test/support/processes/launcher-settings.ts'
import type { ServerProcess, Target } from '../servers/server-process.ts'

const PROBE = new URL('heap-probe.js', import.meta.url).href

export function commandWithProbe({ command: [node, ...words] }: Target): string[] {
  // A server with a preloaded module does not restart itself to get these settings.
  const settings = Object.entries(LAUNCHER_SETTINGS).map((entry) => entry.join('='))
  return ['env', ...settings, node!, '--expose-gc', `--import=${PROBE}`, ...words]
}

/** `reading` counts the earlier calls for this member. */
export async function liveHeapMiB(member: ServerProcess, reading: number): Promise<number> {
  const line = new RegExp(`live heap ${reading}: (\\d+) bytes`)
  member.signal('SIGUSR2')
  const [, bytes] = await member.waitForOutput(line)
  return Number(bytes) / 2 ** 20
}
