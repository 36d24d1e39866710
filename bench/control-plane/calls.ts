/** Helpers for the calls of both control-plane loads. */

import { readField } from '../load-generator/protobuf.ts'

const SETUP_CALLS = 32

/** Returns the number at a path of field numbers, or 0 if it is absent. */
export function numberAt(message: Buffer, ...path: readonly number[]): number {
  let found: Buffer | number | undefined = message
  for (const field of path) found = Buffer.isBuffer(found) ? readField(found, field)[0] : undefined
  return typeof found === 'number' ? found : 0
}

export async function inParallel(
  count: number,
  call: (number: number) => Promise<void>,
): Promise<void> {
  let next = 0
  const caller = async (): Promise<void> => {
    while (next < count) await call(next++)
  }
  await Promise.all(Array.from({ length: SETUP_CALLS }, caller))
}
