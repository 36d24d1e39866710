/** Memory for a streamed read, which cannot start over as a unary one does. */

import { checkNotCancelled, type Caller } from '../caller.ts'

/** Runs `read` once the client account has room, and keeps `bytes` for it until it ends. */
export async function withRoom(
  caller: Caller,
  bytes: number,
  read: () => Promise<void>,
): Promise<void> {
  const { holder } = caller
  if (holder === undefined) return read()
  const reserve = (change: number): void => {
    holder.chargeWork(change)
    holder.ledger.promisedBytes += change
  }
  await new Promise<void>((resolve) => {
    const attempt = (): boolean => {
      if (!caller.cancelled && !holder.hasRoom()) return false
      reserve(bytes)
      resolve()
      return true
    }
    if (!attempt()) holder.retry(attempt)
  })
  try {
    checkNotCancelled(caller)
    await read()
  } finally {
    reserve(-bytes)
  }
}
