/**
 * `lock --stop-on-loss`: runs a program that must be gone before its lease can expire. Counting from
 * the last renewal, it gets SIGTERM after 70% of the TTL and SIGKILL after 90%.
 */

import type { KeptLease } from '../client/locks/kept-lease.ts'
import { onAbort } from '../client/signals.ts'
import { SupervisedProgram } from './supervised-program.ts'

/** The lease's `trustedShare`. It leaves a renewal time to outlast an election or a frozen member. */
export const STOP_SHARE = 0.7
const GRACE_SHARE = 0.2
/** Allows for clock drift, a late timer, and the time that the kernel takes to end a process. */
const MARGIN_SHARE = 0.1

/** Returns the program's exit code, once its children have exited too. */
export async function runUntilLoss(
  command: readonly string[],
  variables: Readonly<Record<string, string>>,
  lease: KeptLease,
): Promise<number> {
  const program = new SupervisedProgram(command, {
    variables,
    includesChildren: true,
    // The lease may have expired during the suspension, and no timer has fired yet.
    beforeResume: () => lease.checkDeadline(),
  })
  const stopListening = onAbort(lease.signal, () => program.terminate(graceMsOf(lease)))
  try {
    return await program.exitCode
  } finally {
    stopListening()
    await program.close()
  }
}

function graceMsOf({ ttlMs, remainingMs }: KeptLease): number {
  return Math.min(ttlMs * GRACE_SHARE, remainingMs - ttlMs * MARGIN_SHARE)
}
