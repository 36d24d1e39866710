/** Serves the HTTP/1 connections that `http1/` hands over with node:http, under the same limits. */

import {
  createServer,
  STATUS_CODES,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { remoteAddressOf } from '../base/remote-address.ts'
import type { ConnectionLimit } from './connection-limits.ts'
import { continuingListener, httpListener, type NodeListener } from './http-listener.ts'
import type { Http1Options } from './http1/connections.ts'
import { isForWebSocket, putBack } from './upgrade-offer.ts'
import { webSocketListener } from './websocket-listener.ts'

/** Keyed by Node's error code. Any other error is a malformed request. */
const LIMIT_ERRORS: Readonly<Record<string, { status: number; limit: ConnectionLimit }>> = {
  ERR_HTTP_REQUEST_TIMEOUT: { status: 408, limit: 'header-timeout' },
  HPE_HEADER_OVERFLOW: { status: 431, limit: 'header-size' },
}

/** The server never listens: `serveOn` gives it connections. */
export function createNodeHttpServer(
  options: Omit<Http1Options, 'onOther'>,
  isClosing: () => boolean,
): Server {
  const { handler, logger, closed, headersTimeoutMs } = options
  const settings = {
    maxHeaderSize: options.maxHeaderBytes,
    headersTimeout: headersTimeoutMs,
    requestTimeout: 0, // a watch request may stay open forever
    keepAliveTimeout: options.keepAliveTimeoutMs,
    connectionsCheckingInterval: Math.min(headersTimeoutMs, 5000),
    shouldUpgradeCallback: isForWebSocket,
  }
  const server = Object.assign(createServer(settings), { httpAllowHalfOpen: true })
  /** The response to the latest request on each connection. */
  const latest = new WeakMap<Duplex, ServerResponse>()

  const close = (socket: Duplex, status: number | undefined, limit?: ConnectionLimit): void => {
    const address = remoteAddressOf(socket as Partial<Socket>)
    if (limit !== undefined) closed.record(limit, { 'remote-addr': address })
    const response = latest.get(socket)
    // Never write a status line into a response that has already started.
    const isAnswering = response?.headersSent === true && !response.writableEnded
    if (status === undefined || isAnswering || !socket.writable) socket.destroy()
    else {
      const text = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`
      socket.end(text, () => socket.destroy())
    }
  }

  const serveBy =
    (listener: NodeListener) =>
    (request: IncomingMessage, response: ServerResponse): void => {
      latest.set(request.socket, response)
      if (isClosing()) response.shouldKeepAlive = false
      response.once('close', () => {
        if (isClosing()) server.closeIdleConnections()
      })
      listener(request, response)
    }
  server.on('request', serveBy(httpListener(handler)))
  server.on('checkContinue', serveBy(continuingListener(handler)))

  const onWebSocket = webSocketListener(handler, logger, closed)
  server.on('upgrade', (request, socket, head) => {
    if (isForWebSocket(request)) return onWebSocket(request, socket, head)
    putBack(request, socket, head)
    serveOn(server, socket)
  })
  server.on('clientError', ({ code = '' }: NodeJS.ErrnoException, socket) => {
    const { status = 400, limit } = LIMIT_ERRORS[code] ?? {}
    close(socket, status, limit)
  })
  // Node reports silence after this time during a request, and after `keepAliveTimeout` between two.
  server.setTimeout(options.bodyTimeoutMs, (socket) => {
    const response = latest.get(socket)
    if (response === undefined) close(socket, 408, 'header-timeout')
    else if (response.writableFinished) close(socket, undefined, 'idle-timeout')
    else if (!response.req.complete && !response.headersSent) close(socket, 408, 'body-timeout')
  })
  server.emit('listening') // starts the check of `headersTimeout`
  return server
}

export function serveOn(server: Server, socket: Duplex): void {
  server.emit('connection', socket)
  socket.resume()
}
