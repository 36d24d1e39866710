/** The machine's clock, for backups outside the simulator. */

import { setTimeout as elapse } from 'node:timers/promises'
import type { BackupClock } from './ports.ts'

export const SYSTEM_CLOCK: BackupClock = {
  wallMs: () => Date.now(),
  nowMs: () => performance.now(),
  sleep: (ms, signal) => elapse(ms, undefined, { signal }).catch(() => undefined),
}
