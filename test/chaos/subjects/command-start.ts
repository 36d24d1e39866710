import { PATIENCE_MS } from '../../support/patience.ts'
import type { Child } from '../../support/processes/child-process.ts'

const TIMED_OUT = /no answer.* after \d+ ms|context deadline exceeded|request timed out/

/**
 * Starts a command, and waits until it prints `started`. Subjects keep their default timeouts,
 * because the faults test them, and a busy machine can exceed those before any fault. So a command
 * that has timed out is started again. Any other failure fails the run.
 */
export async function startCommand(spawn: () => Child, started: RegExp): Promise<Child> {
  const endMs = performance.now() + PATIENCE_MS
  for (;;) {
    const child = spawn()
    try {
      await child.waitForOutput(started)
      return child
    } catch (error) {
      if (!TIMED_OUT.test(child.stderr) || performance.now() >= endMs) throw error
    }
  }
}
