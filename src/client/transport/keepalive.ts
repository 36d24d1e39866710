/**
 * Detects that the other side of a connection has gone silent, as when its process is frozen or its
 * machine has lost power: a stream that only listens would wait forever.
 */

import type { ClientHttp2Session } from 'node:http2'
import { startLimit } from '../time/time-limit.ts'

export interface Keepalive {
  /** The time between two pings. */
  readonly intervalMs: number
  /** How long the connection may stay silent after a ping. */
  readonly timeoutMs: number
}

/** etcdctl uses the same values. By default a server accepts a ping every 5 seconds. */
export const DEFAULT_KEEPALIVE: Keepalive = { intervalMs: 10_000, timeoutMs: 6000 }

/**
 * Destroys the session when nothing arrives after a ping. Pings go out only while `isInUse`: etcd
 * closes a connection that is pinged without a stream.
 */
export function keepAlive(
  session: ClientHttp2Session,
  isInUse: () => boolean,
  { intervalMs, timeoutMs }: Keepalive = DEFAULT_KEEPALIVE,
): void {
  let cancelLimit: (() => void) | undefined
  // Any byte counts: on a slow link the ping's response queues behind megabytes of a download.
  const expectBytes = (): void => {
    const { bytesRead } = session.socket
    cancelLimit = startLimit(timeoutMs, () => {
      if (session.destroyed) return
      if (session.socket.bytesRead > bytesRead) expectBytes()
      else session.destroy(new Error(`no answer for ${timeoutMs / 1000} s`))
    })
  }
  const timer = setInterval(() => {
    if (session.destroyed || cancelLimit !== undefined || !isInUse()) return
    expectBytes()
    session.ping((error) => {
      // A session that is draining after GOAWAY cancels pings, and may be frozen all the same.
      if (error !== null) return
      cancelLimit?.()
      cancelLimit = undefined
    })
  }, intervalMs).unref()
  session.once('close', () => {
    clearInterval(timer)
    cancelLimit?.()
  })
}
