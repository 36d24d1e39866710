/** The clock ports of a real process. */

import { setTimeout as elapse } from 'node:timers/promises'
import type { StandbyPorts } from './ports.ts'

export const REAL_TIME: Pick<StandbyPorts, 'sleep' | 'nowMs'> = {
  sleep: (ms, signal) => elapse(ms, undefined, { signal }).catch(() => undefined),
  nowMs: () => performance.now(),
}
