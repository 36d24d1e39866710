/**
 * Serves the requests of one HTTP/1 connection one at a time. node:http would start all that it has
 * parsed, so a read could overtake the write before it, and unread responses would pile up.
 */

import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { accountOf } from './socket-accounts.ts'
import { CALL_BYTES } from './call-state.ts'

/** Reading pauses beyond this many waiting requests. Until then, the server still sees a disconnect. */
const WAITING_MAX = 16

export class PipelinedRequests {
  readonly #socket: Socket
  #waiting = 0

  constructor(socket: Socket) {
    this.#socket = socket
    // node:http resumes the socket after each request.
    socket.on('resume', () => this.#pauseIfFull())
    socket.once('close', () => this.#count(-this.#waiting))
  }

  /** Calls `serve` once the earlier responses have been sent, unless the connection closes first. */
  add(response: ServerResponse, serve: () => void): void {
    this.#count(1)
    this.#pauseIfFull()
    response.once('socket', () => {
      if (this.#socket.destroyed) return
      this.#count(-1)
      if (this.#waiting === WAITING_MAX) this.#socket.resume()
      serve()
    })
  }

  #count(change: number): void {
    this.#waiting += change
    accountOf(this.#socket).adjust('held', change * CALL_BYTES)
  }

  #pauseIfFull(): void {
    if (this.#waiting > WAITING_MAX) this.#socket.pause()
  }
}
