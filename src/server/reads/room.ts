/** Memory for a streamed read, which cannot start over as a unary one does. */

import { checkNotCancelled, type Caller } from '../caller.ts'

/** Runs `read` once its connection has room, and keeps `bytes` for it until it ends. */
export async function withRoom(
  caller: Caller,
  bytes: number,
  read: () => Promise<void>,
): Promise<void> {
  const { account } = caller
  if (account === undefined) return read()
  const reserve = (change: number): void => {
    account.adjust('transfer', change)
    account.adjust('expected', change)
  }
  await new Promise<void>((resolve) => {
    const attempt = (): boolean => {
      if (!caller.cancelled && !account.hasRoom()) return false
      reserve(bytes)
      resolve()
      return true
    }
    if (!attempt()) account.retry(attempt)
  })
  try {
    checkNotCancelled(caller)
    await read()
  } finally {
    reserve(-bytes)
  }
}
