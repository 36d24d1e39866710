/**
 * Asks a member why it refuses new connections. It sends a GOAWAY frame without settings, which
 * makes gRPC clients back off. node:http2 reports that only as a protocol error.
 */

import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { REFUSED } from '../errors/refusals.ts'

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
const SETTINGS_TYPE = 4
const UNEXPLAINED = 'the member may be short of memory, or have too many connections'
const GOAWAY = { type: 7, typeAt: 3, reasonAt: 17 }

/** A failed dial has an error for each address. */
export function protocolErrorIn(thrown: unknown): Error | undefined {
  const errors = (thrown instanceof AggregateError ? thrown.errors : []) as NodeJS.ErrnoException[]
  return errors.find(({ code }) => code === 'ERR_HTTP2_ERROR')
}

/** Always rejects: with the server's reason, or else with `failure`. */
export async function throwRefusal(
  socket: Duplex,
  endpoint: string,
  failure: Error,
): Promise<never> {
  socket.write(PREFACE)
  const [frame] = (await Promise.race([once(socket, 'data'), once(socket, 'end')])) as [Buffer?]
  socket.destroy()
  const type = frame?.[GOAWAY.typeAt]
  // The member has accepted this second connection, and so gives no reason.
  if (type === SETTINGS_TYPE) throw new Error(`${endpoint} ${REFUSED}: ${UNEXPLAINED}`)
  const reason = type === GOAWAY.type && frame?.toString('latin1', GOAWAY.reasonAt)
  throw reason ? new Error(`${endpoint} ${REFUSED}: ${reason}`) : failure
}
