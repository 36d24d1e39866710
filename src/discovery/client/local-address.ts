/** Finds the local address that reaches the cluster, which others on that network can use too. */

import { dialFirst, type DialOptions } from '../../client/dial.ts'

export async function localAddress(options: DialOptions): Promise<string> {
  const { session } = await dialFirst(options)
  const { localAddress: address = '127.0.0.1' } = session.socket
  session.destroy()
  return address.replace(/^::ffff:/, '')
}
