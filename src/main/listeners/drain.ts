/**
 * Decides how long a stopping server waits for its clients: while a call runs or bytes move. An
 * open connection alone proves nothing, because a frozen client never closes it.
 */

/** etcd's request timeout with default settings. Docker and our units kill a server after 10 s. */
export const DRAIN_LIMIT_MS = 7000
/** How long clients have to read their last responses and hang up. */
export const QUIET_MS = 700
const CHECK_MS = 50

export interface DrainPorts {
  readonly hasRunningCalls: () => boolean
  /** Changes whenever a client connection reads or writes. */
  readonly traffic: () => number
  readonly disconnect: () => void
}

export class Drain {
  /** The time from the start of the drain to the clients' last activity. */
  busyMs = 0

  /** Waits for `closed`, and disconnects the clients once they are quiet. */
  async run(closed: Promise<void>, ports: DrainPorts): Promise<void> {
    const startMs = performance.now()
    let traffic = ports.traffic()
    const timer = setInterval(() => {
      const elapsedMs = performance.now() - startMs
      const before = traffic
      traffic = ports.traffic()
      if (ports.hasRunningCalls() || traffic !== before) this.busyMs = elapsedMs
      else if (elapsedMs - this.busyMs >= QUIET_MS) ports.disconnect()
    }, CHECK_MS)
    await closed.finally(() => clearInterval(timer))
  }
}
