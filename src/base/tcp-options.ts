/**
 * The options of the TCP sockets that we accept and dial.
 *
 * For comparison, etcd 3.6.5 probes after 30 s of silence and gives up after 135 s. Its clients use
 * the system's default, which is 2 h on Linux.
 */

/** The accept backlog. As in Go, the system's limit applies: 4096 on Linux. */
export const BACKLOG = 65_535

/**
 * The silence before a keep-alive probe, which stops firewalls from forgetting the connection. Up
 * to this value, Linux's timers are less than a second late; `KeepAlivePacer` relies on that.
 */
export const KEEP_ALIVE_MS = 13_000

export interface TunableSocket {
  setNoDelay(isOn: boolean): unknown
  setKeepAlive(isOn: boolean, afterMs?: number, intervalMs?: number): unknown
}

/** Has no effect on a Unix socket. */
export function setTcpOptions(socket: TunableSocket): void {
  try {
    socket.setNoDelay(true)
    // Only new releases of Node take the interval.
    socket.setKeepAlive(true, KEEP_ALIVE_MS, KEEP_ALIVE_MS)
  } catch {
    // The peer may have reset the connection, which its next read reports.
  }
}
