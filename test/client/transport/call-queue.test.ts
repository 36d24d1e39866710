import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { CallQueue } from '../../../src/client/transport/call-queue.ts'

const MIB = 1024 * 1024

/** Returns the number of calls in flight at the start of a burst, and after 200 responses. */
async function inFlight(bytes: number, responseBytes: number): Promise<number[]> {
  const queue = new CallQueue(() => Infinity)
  const call = { bytes, isUrgent: false }
  let count = 0
  for (let i = 0; i < 1000; i++) void queue.enter(call).then(() => count++)
  await nextTurn()
  const atStart = count
  for (let i = 0; i < 200; i++, count--) queue.leave(call, responseBytes)
  await nextTurn()
  return [atStart, count]
}

test.each([
  ['small calls', 0, 10, [16, 128]],
  ['large responses', 0, MIB, [16, 4]],
  ['large requests', MIB, 0, [3, 3]],
  ['requests beyond the bound', 5 * MIB, 0, [1, 1]],
])('bounds the calls in flight in a burst of %s', async (_name, bytes, responseBytes, counts) => {
  expect(await inFlight(bytes, responseBytes)).toEqual(counts)
})
