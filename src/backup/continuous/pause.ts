import { setTimeout as elapse } from 'node:timers/promises'

/** Resolves after `ms`, or as soon as `signal` aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return elapse(ms, undefined, { signal }).catch(() => undefined)
}
