/**
 * Yielding: long work is cut into slices, and the event loop serves others in between.
 *
 * On two cores, Node's option `--v8-pool-size=0` shortens the longest wait during a large deletion
 * by a fifth. A program cannot set that option for itself.
 */

import { nextTurn } from '../storage/next-turn.ts'
import type { StateStore } from '../storage/ports.ts'

export { nextTurn }

export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

/**
 * Limits the unwritten output of slices. More would survive until the next young-generation GC,
 * which blocks the thread while copying it.
 */
const UNWRITTEN_BYTES_MAX = 128 * 1024

/**
 * Like `nextTurn`, with backpressure for slices that write records. It waits for one batch instead
 * of an empty buffer: clients may write as fast as the store does, which would starve the slices.
 */
export async function nextTurnWithRoom(
  state: Pick<StateStore, 'pendingBytes' | 'flushBatch'>,
): Promise<void> {
  if (state.pendingBytes > UNWRITTEN_BYTES_MAX) await state.flushBatch()
  await nextTurn()
}
