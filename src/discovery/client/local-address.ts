/** Finds the local address that reaches the cluster, which others on that network can use too. */

import type { DialOptions } from '../../client/dial-options.ts'
import { Dialer } from '../../client/dial.ts'

/** Loopback addresses, and those with a zone, such as fe80::1%eth0. */
const OF_THIS_MACHINE = /^127\.|^::1$|%/

/**
 * Calls `warn` if the address only works on this machine. It does not pick another, because the
 * program may listen on no other.
 */
export async function localAddress(
  options: DialOptions,
  warn: (problem: string) => void,
): Promise<string> {
  const socket = new AbortController()
  const { session } = await new Dialer(options).dial(socket.signal)
  const address = (session.socket.localAddress ?? '127.0.0.1').replace(/^::ffff:/, '')
  session.destroy()
  socket.abort()
  if (isOfThisMachine(address))
    warn(`uses the address ${address}, which other machines cannot reach`)
  return address
}

export function isOfThisMachine(address: string): boolean {
  return OF_THIS_MACHINE.test(address)
}
