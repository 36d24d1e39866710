/** Finds the local address that reaches the cluster, which others on that network can use too. */

import type { DialOptions } from '../../client/dial-options.ts'
import { Dialler } from '../../client/dial.ts'

export async function localAddress(options: DialOptions): Promise<string> {
  const socket = new AbortController()
  const { session } = await new Dialler(options).dial(socket.signal)
  const { localAddress: address = '127.0.0.1' } = session.socket
  session.destroy()
  socket.abort()
  return address.replace(/^::ffff:/, '')
}
