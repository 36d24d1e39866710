/** Serves a listener's HTTP/1 connections with node:http, under the listener's limits. */

import {
  createServer,
  STATUS_CODES,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { ConnectionGuard } from '../base/connection-guard.ts'
import type { Logger } from '../base/ports.ts'
import { remoteAddressOf } from '../base/remote-address.ts'
import type { ClosedClients, ConnectionLimit } from './connection-limits.ts'
import type { HttpHandler } from './http-exchange.ts'
import { continuingListener, httpListener, type NodeListener } from './http-listener.ts'
import { PipelinedRequests } from './pipelined-requests.ts'
import { CAN_PUT_BACK, isForWebSocket, putBack } from './upgrade-offer.ts'
import { webSocketListener } from './websocket-listener.ts'

/** Keyed by Node's error code. Any other error is a malformed request. */
const LIMIT_ERRORS: Readonly<Record<string, { status: number; limit: ConnectionLimit }>> = {
  ERR_HTTP_REQUEST_TIMEOUT: { status: 408, limit: 'header-timeout' },
  HPE_HEADER_OVERFLOW: { status: 431, limit: 'header-size' },
}

/** Matches a request head in which some line ends in a lone LF. */
const LONE_LF_HEAD = /^(?:[^\r\n]+\r\n)*[^\r\n]*\n/

export interface Http1Options {
  readonly handler: HttpHandler
  readonly logger: Logger
  readonly closed: ClosedClients
  readonly guard: ConnectionGuard
  readonly maxHeaderBytes: number
  readonly headersTimeoutMs: number
  readonly bodyTimeoutMs: number
  readonly keepAliveTimeoutMs: number
  readonly halfClosedTimeoutMs: number
}

interface Http1Connection {
  /** The response to the request that was served last. */
  response: ServerResponse | undefined
  pipeline: PipelinedRequests | undefined
}

export class Http1Server {
  /** It never listens: `add` gives it connections. */
  readonly server: Server
  readonly #options: Http1Options
  readonly #connections = new Map<Duplex, Http1Connection>()
  #isDraining = false

  constructor(options: Http1Options) {
    const { handler, logger, closed, headersTimeoutMs } = options
    const settings = {
      maxHeaderSize: options.maxHeaderBytes,
      headersTimeout: headersTimeoutMs,
      requestTimeout: 0, // a watch request may stay open forever
      keepAliveTimeout: options.keepAliveTimeoutMs,
      connectionsCheckingInterval: Math.min(headersTimeoutMs, 5000),
      ...(!CAN_PUT_BACK && { shouldUpgradeCallback: isForWebSocket }),
    }
    const server = Object.assign(createServer(settings), { httpAllowHalfOpen: true })
    this.server = server
    this.#options = options
    server.on('request', this.#inOrder(httpListener(handler)))
    server.on('checkContinue', this.#inOrder(continuingListener(handler)))
    const onWebSocket = webSocketListener(handler, logger, closed)
    server.on('upgrade', (request, socket, head) => {
      if (isForWebSocket(request)) {
        this.#connections.delete(socket)
        return onWebSocket(request, socket, head)
      }
      putBack(request, socket, head)
      this.#parse(socket)
    })
    server.on('clientError', ({ code = '' }: NodeJS.ErrnoException, socket) => {
      const { status = 400, limit } = LIMIT_ERRORS[code] ?? {}
      this.#fail(socket, status, limit)
    })
    server.setTimeout(options.bodyTimeoutMs, (socket) => this.#onSilence(socket))
    server.emit('listening') // starts the check of `headersTimeout`
  }

  /** Whether a request is in flight. Valid once `drain` has ended the idle connections. */
  get hasRequests(): boolean {
    return [...this.#connections.values()].some(isAnswering)
  }

  /**
   * Takes a paused socket. `printf … | nc` and hand-written probes end their lines in a lone LF,
   * which Go accepts, and node:http only in its lenient mode. No proxy starts a connection that way.
   */
  add(socket: Socket): void {
    this.#connections.set(socket, { response: undefined, pipeline: undefined })
    socket.allowHalfOpen = true
    socket.once('end', () => this.#watchHalfClosed(socket))
    socket.once('close', () => this.#connections.delete(socket))
    const text = (socket.read() as Buffer).toString('latin1')
    const isLenient = LONE_LF_HEAD.test(text)
    // Even that mode takes two LFs after the request line for one.
    socket.unshift(Buffer.from(isLenient ? text.replace(/\r?\n/, '\r\n') : text, 'latin1'))
    this.#parse(socket, isLenient)
  }

  /** Closes each connection after its current response. Node's own way would cut off an unsent one. */
  drain(): void {
    this.#isDraining = true
    for (const [socket, connection] of this.#connections) {
      if (isAnswering(connection)) closeAfter(connection.response, socket)
      else socket.destroy()
    }
  }

  close(): void {
    this.server.close()
  }

  #parse(socket: Duplex, insecureHTTPParser = false): void {
    Object.assign(this.server, { insecureHTTPParser }).emit('connection', socket)
    socket.resume()
  }

  #inOrder(listener: NodeListener) {
    return (request: IncomingMessage, response: ServerResponse): void => {
      const connection = this.#connections.get(request.socket)
      if (connection === undefined) return
      const serve = (): void => {
        if (this.#isDraining) return
        connection.response = response
        listener(request, response)
      }
      if (response.socket !== null) return serve()
      connection.pipeline ??= new PipelinedRequests(request.socket)
      connection.pipeline.add(response, serve)
    }
  }

  /** Node reports it after `bodyTimeoutMs` during a request, and after `keepAliveTimeoutMs` between two. */
  #onSilence(socket: Duplex): void {
    const { response } = this.#connections.get(socket) ?? {}
    if (response === undefined) this.#fail(socket, 408, 'header-timeout')
    else if (response.writableFinished) this.#fail(socket, undefined, 'idle-timeout')
    else if (!response.req.complete && !response.headersSent)
      this.#fail(socket, 408, 'body-timeout')
  }

  #fail(socket: Duplex, status: number | undefined, limit?: ConnectionLimit): void {
    const address = remoteAddressOf(socket as Partial<Socket>)
    if (limit !== undefined) this.#options.closed.record(limit, { 'remote-addr': address })
    const { response } = this.#connections.get(socket) ?? {}
    // Never write a status line into a response that has already started.
    const hasStarted = response?.headersSent === true && !response.writableEnded
    if (status === undefined || hasStarted || !socket.writable) socket.destroy()
    else {
      const text = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`
      socket.end(text, () => socket.destroy())
    }
  }

  /** Closes a half-closed connection once nothing is being sent on it. */
  #watchHalfClosed(socket: Socket): void {
    let { bytesWritten } = socket
    const timer = setInterval(() => {
      if (socket.writableLength === 0 && socket.bytesWritten === bytesWritten) socket.destroy()
      else bytesWritten = socket.bytesWritten
    }, this.#options.halfClosedTimeoutMs)
    timer.unref()
    socket.once('close', () => clearInterval(timer))
  }
}

function isAnswering(
  connection: Http1Connection,
): connection is Http1Connection & { response: ServerResponse } {
  return connection.response?.writableFinished === false
}

function closeAfter(response: ServerResponse, socket: Duplex): void {
  response.shouldKeepAlive = false
  response.once('close', () => socket.end(() => socket.destroy()))
}
