/**
 * HTTP requests and their answers as a handler sees them, whatever brought them: HTTP/1.1, a
 * WebSocket, or HTTP/2 beside gRPC calls.
 *
 *     plain requests of HTTP/1.1 ── http1/exchange ───────┐
 *     other HTTP/1.1, HTTP/2 of grpc-js ── http-listener ─┤
 *     WebSockets ── websocket-listener ───────────────────┤
 *     HTTP/2 of the native engine ── native/http-call ────┴─► HttpHandler(request, body, response)
 */

import type { RequestStream } from './engine.ts'
import { GatheredBytes } from './gathered-bytes.ts'

export type HttpHeaders = Readonly<Record<string, string | undefined>>

/** The status that accepts a WebSocket. */
export const SWITCHING_PROTOCOLS = 101

export interface HttpRequest {
  readonly method: string
  /** As it stands in the request, which may be anything; usually a path and a query. */
  readonly target: string
  /** By lowercase name. `host` is there for HTTP/2 too. */
  readonly headers: HttpHeaders
  /** Remote address as host:port, for logs. */
  readonly peerAddress: string
  /** The connection is encrypted. */
  readonly isSecure: boolean
  /**
   * It asks for a WebSocket, which SWITCHING_PROTOCOLS accepts. Then pieces of both bodies are
   * messages, and the request's has no end.
   */
  readonly isWebSocket?: boolean
  /** As a call's context has it. It names no user here. */
  readonly certificateName?: string | undefined
}

/** The request's body in pieces, which the handler may keep. The client waits while it is paused. */
export type HttpBody = RequestStream<Buffer>

/**
 * What is sent back. Invariant: a handler ends every response, also one whose client has gone, for
 * a client may have only so many at work.
 */
export interface HttpResponse {
  /** The client went away before the end. What is written from then on goes nowhere. */
  readonly isGone: boolean
  /**
   * So many answers wait for the client that further ones need room, however small they are. Undefined
   * where that is not known.
   */
  readonly isCrowded?: boolean | undefined
  /** Runs once when the client goes away before the end; at once if it has. */
  onGone(listener: () => void): void
  /** Status and headers: before all else, and once. */
  start(status: number, headers: HttpHeaders): void
  /**
   * Queues a piece of the body; an empty one sends the headers alone. False means the client reads
   * slowly: wait for `onDrain`.
   */
  write(bytes: Uint8Array): boolean
  /** Runs whenever there is room again after a false; a listener set later replaces it. */
  onDrain(listener: () => void): void
  /** The end, behind a last piece of the body. */
  end(bytes?: Uint8Array): void
  /** A whole answer at once, where that takes less than its parts do. `sendReply` is for callers. */
  reply?(reply: HttpReply): void
  /** Ends a response that has started and cannot be completed, so that the client notices. */
  cut(): void
}

/** Has to catch what it throws. */
export type HttpHandler = (request: HttpRequest, body: HttpBody, response: HttpResponse) => void

export interface HttpReply {
  readonly status: number
  /** Without the length. */
  readonly headers: HttpHeaders
  readonly body: string | Uint8Array
}

/** Sends a whole answer. To HEAD the transport leaves out the body. */
export function sendReply(response: HttpResponse, reply: HttpReply): void {
  if (response.reply !== undefined) {
    response.reply(reply)
    return
  }
  const { status, headers, body } = reply
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  response.start(status, { ...headers, 'content-length': String(bytes.length) })
  response.end(bytes)
}

/**
 * Gathers the body and hands it over once. `undefined` says that it has more than `maxBytes`, by
 * its own account or as it came; what is still to come is then left to the transport.
 */
export function readBody(
  { headers }: HttpRequest,
  body: HttpBody,
  maxBytes: number,
  onRead: (bytes: Buffer | undefined) => void,
): void {
  if (Number(headers['content-length'] ?? 0) > maxBytes) {
    onRead(undefined)
    return
  }
  const gathered = new GatheredBytes()
  let isOver = false
  body.onMessage((chunk) => {
    if (isOver) return
    if (gathered.size + chunk.length <= maxBytes) gathered.add(chunk)
    else {
      isOver = true
      onRead(undefined)
    }
  })
  body.onEnd(() => {
    if (isOver) return
    isOver = true
    onRead(gathered.whole)
  })
}
