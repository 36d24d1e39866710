/** One HTTP/2 connection of a client to one member. */

import type { ClientHttp2Session } from 'node:http2'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { OutgoingCall, type CallError, type CallOptions } from './client-call.ts'
import { keepAlive, type Keepalive } from './keepalive.ts'

export class ClientConnection {
  /** From the login; undefined for an anonymous client. */
  token: string | undefined
  readonly #session: ClientHttp2Session
  readonly #onFailure: (error: CallError) => void
  #openCalls = 0
  #isRetired = false

  constructor(
    session: ClientHttp2Session,
    keepalive: Keepalive | undefined,
    onFailure: (error: CallError) => void,
  ) {
    this.#session = session
    this.#onFailure = onFailure
    keepAlive(session, () => this.#openCalls > 0, keepalive)
  }

  start(path: string, options: CallOptions): OutgoingCall {
    const call = new OutgoingCall(this.#session, path, {
      ...options,
      token: this.token,
      onFailure: this.#onFailure,
      onClose: () => {
        if (--this.#openCalls === 0 && this.#isRetired) void this.close()
      },
    })
    this.#openCalls++
    return call
  }

  /** Closes the connection once its open calls have ended: they may still succeed. */
  retire(): void {
    this.#isRetired = true
    if (this.#openCalls === 0) void this.close()
  }

  /**
   * Waits for the next event-loop turn: if a session with an open stream is destroyed in the turn
   * that reads a response, Node's HTTP/2 writes to freed memory and the process dies.
   */
  async close(): Promise<void> {
    await nextTurn()
    this.#session.destroy()
  }
}
