/**
 * Makes V8 optimize sooner. A write passes through hundreds of small functions that each run once
 * per sync, so with V8's default they stay unoptimized for thousands of writes.
 *
 * V8 rejects cached code once a flag has changed (compiled-code.ts), so the flag waits for load.
 */

import { setFlagsFromString } from 'node:v8'

/** V8 reconsiders a function after it has run this many bytes of bytecode. The default is 67,584. */
const FLAG = '--interrupt-budget=12000'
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
    setFlag(FLAG)
  }, CHECK_MS).unref()
}
