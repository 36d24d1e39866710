import type { Clock } from '../../../base/ports.ts'

const SLICE_MS = 1

/** Starts a slice, and returns a function that reports whether its time is up. */
export function sliceTimer(clock: Clock): () => boolean {
  const endMs = clock.nowMs() + SLICE_MS
  return () => clock.nowMs() >= endMs
}
