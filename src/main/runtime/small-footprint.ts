/**
 * Keeps a command that mostly waits beside a program under 25 MiB. Otherwise V8's young generation
 * and its compilers grow by 10 MiB as the health checks and renewals add up.
 */

import { setFlagsFromString } from 'node:v8'

const FLAGS = [
  '--optimize-for-size',
  '--semi-space-growth-factor=1',
  '--no-turbofan',
  '--no-maglev',
  '--no-sparkplug',
]
/** Other flags make the code cache unusable, so they wait until it has been read and saved. */
const DELAY_MS = 3000

export function keepFootprintSmall(): void {
  setTimeout(() => FLAGS.forEach((flag) => setFlagsFromString(flag)), DELAY_MS).unref()
}
