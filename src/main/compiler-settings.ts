/**
 * Makes V8 optimize sooner and inline more, which saves a busy member up to a tenth of its main
 * thread's time. A write passes through hundreds of small functions that each run once per sync.
 *
 * V8 rejects cached code once a flag has changed (compiled-code.ts), so the flags wait for load.
 */

import { setFlagsFromString } from 'node:v8'

/** V8's defaults are 67,584 and 920. */
const FLAGS = ['--interrupt-budget=30000', '--max-inlined-bytecode-size-cumulative=2000']
const CHECK_MS = 1000
/** A member is busy if its event loop works for this share of the time between two checks. */
const BUSY_UTILIZATION = 0.25

/** Affects the whole process, so an embedded server does not call it. */
export function tuneCompilerWhenBusy(
  nodeVersion = process.versions.node,
  setFlag = setFlagsFromString,
): void {
  // Later versions decide by other flags, and print an error for one that they don't know.
  if (!nodeVersion.startsWith('20.')) return
  let activeMs = performance.eventLoopUtilization().active
  const timer = setInterval(() => {
    const beforeMs = activeMs
    activeMs = performance.eventLoopUtilization().active
    if (activeMs - beforeMs < BUSY_UTILIZATION * CHECK_MS) return
    clearInterval(timer)
    for (const flag of FLAGS) setFlag(flag)
  }, CHECK_MS).unref()
}
