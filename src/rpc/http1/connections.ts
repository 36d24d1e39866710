/** A listener's HTTP/1.1 connections, except those handed over to node:http. */

import type { Socket } from 'node:net'
import type { Logger } from '../../base/ports.ts'
import type { ClosedClients } from '../connection-limits.ts'
import type { HttpHandler } from '../http-exchange.ts'
import { FlushQueue } from '../native/flush-queue.ts'
import { Http1Connection, type Timeouts } from './connection.ts'
import type { EndedSocket } from './ended-socket.ts'

/** Checks per shortest timeout. A timer for each connection would cost as much as a read. */
const TICKS = 4

export interface Http1Options extends Timeouts {
  readonly handler: HttpHandler
  readonly logger: Logger
  readonly maxHeaderBytes: number
  readonly closed: ClosedClients
  /** Takes over a connection that sends anything other than plain requests. */
  readonly onOther: (socket: Socket | EndedSocket) => void
}

export class Http1Connections {
  readonly #options: Http1Options
  readonly #flushes = new FlushQueue()
  readonly #connections = new Set<Http1Connection>()
  readonly #tickMs: number
  #ticker: NodeJS.Timeout | undefined

  constructor(options: Http1Options) {
    this.#options = options
    const { headersTimeoutMs, bodyTimeoutMs, keepAliveTimeoutMs } = options
    this.#tickMs = Math.min(headersTimeoutMs, bodyTimeoutMs, keepAliveTimeoutMs) / TICKS
  }

  get size(): number {
    return this.#connections.size
  }

  add(socket: Socket): void {
    const connection = new Http1Connection(socket, {
      ...this.#options,
      flushes: this.#flushes,
      onOther: (other) => {
        this.#forget(connection)
        this.#options.onOther(other)
      },
    })
    this.#connections.add(connection)
    socket.once('close', () => this.#forget(connection))
    this.#ticker ??= setInterval(() => this.#tick(), this.#tickMs)
    this.#ticker.unref()
  }

  /** Closes each connection after its current request. */
  close(): void {
    for (const connection of this.#connections) connection.close()
  }

  #tick(): void {
    for (const connection of this.#connections) {
      const limit = connection.tick(this.#tickMs)
      if (limit === undefined) continue
      this.#options.closed.record(limit, { 'remote-addr': connection.peerAddress })
      connection.destroy()
    }
  }

  #forget(connection: Http1Connection): void {
    this.#connections.delete(connection)
    if (this.#connections.size > 0) return
    clearInterval(this.#ticker)
    this.#ticker = undefined
  }
}
