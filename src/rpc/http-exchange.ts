/**
 * HTTP requests and responses as a handler sees them, independent of the transport: HTTP/1.1, a
 * WebSocket, or HTTP/2 beside gRPC calls.
 *
 *     HTTP/1.1, HTTP/2 of grpc-js ── http-listener ───────┐
 *     WebSockets ── websocket-listener ───────────────────┤
 *     HTTP/2 of the native engine ── native/http-call ────┴─► HttpHandler(request, body, response)
 */

import type { RequestStream } from './request-stream.ts'
import type { ConnectionAccount } from '../memory/connection-account.ts'

export type HttpHeaders = Readonly<Record<string, string | undefined>>

/** The status that accepts a WebSocket upgrade. */
export const SWITCHING_PROTOCOLS = 101

const CHARGED_BODY_BYTES = 64 * 1024

/**
 * The receiving side of an HTTP/1 connection. It ends when the client disconnects, but also when it
 * only half-closes and still reads the response. The server cannot tell these apart.
 */
export interface ConnectionInput {
  readonly readableEnded: boolean
  once(event: 'end', listener: () => void): void
  off(event: 'end', listener: () => void): void
}

export interface HttpRequest {
  readonly method: string
  /** The raw request target: usually a path and a query, but not validated. */
  readonly target: string
  /** Keyed by lowercase name. `host` is set for HTTP/2 too. */
  readonly headers: HttpHeaders
  /** Remote address as host:port, for logs. */
  readonly peerAddress: string
  /** The connection's part of the client account. */
  readonly account?: ConnectionAccount | undefined
  /** Whether the connection uses TLS. */
  readonly isSecure: boolean
  /**
   * Whether this is a WebSocket upgrade, which SWITCHING_PROTOCOLS accepts. Each chunk of either
   * body is then one message, and the request body never ends.
   */
  readonly isWebSocket?: boolean
  /** The common name in the verified client certificate. It does not identify a user here. */
  readonly certificateName?: string | undefined
  /** Set for HTTP/1. */
  readonly input?: ConnectionInput | undefined
}

/** The request body in chunks, which the handler may keep. Pausing it applies backpressure. */
export interface HttpBody extends RequestStream<Buffer> {
  /** For a WebSocket, whose chunks are whole messages: reports how much of the next one has arrived. */
  onPartial?(listener: (bytes: number) => void): void
}

export interface HttpResponse {
  /** Whether the client left before the response ended. Later writes are discarded. */
  readonly isGone: boolean
  /**
   * Whether enough responses are pending that even small ones count in the response pool.
   * Undefined if the transport cannot tell.
   */
  readonly isCrowded?: boolean | undefined
  /** Runs once if the client leaves before the response ends; immediately if it already has. */
  onGone(listener: () => void): void
  /** Sets the status and headers. Call it once, before anything else. */
  start(status: number, headers: HttpHeaders): void
  /**
   * Queues a chunk of the body; an empty one flushes the headers. Returns false on backpressure:
   * wait for `onDrain`.
   */
  write(bytes: Uint8Array): boolean
  /** Runs when writing can resume after a false. A later listener replaces an earlier one. */
  onDrain(listener: () => void): void
  /** Ends the response, optionally with a last chunk. */
  end(bytes?: Uint8Array): void
  /** Aborts a response that has started and cannot be completed, so that the client notices. */
  cut(): void
}

/** An exception closes the client's connection. A handler passes that of a promise to `failClient`. */
export type HttpHandler = (request: HttpRequest, body: HttpBody, response: HttpResponse) => void

export interface HttpReply {
  readonly status: number
  /** Excludes content-length. */
  readonly headers: HttpHeaders
  readonly body: string | Uint8Array
}

/** Whether the client holds back its body until it gets the status 100. */
export function expectsContinue({ expect }: { readonly expect?: string | undefined }): boolean {
  return expect?.toLowerCase() === '100-continue'
}

/** Sends a complete response. The transport omits the body for HEAD. */
export function sendReply(response: HttpResponse, reply: HttpReply): void {
  const { status, headers, body } = reply
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  response.start(status, { ...headers, 'content-length': String(bytes.length) })
  response.end(bytes)
}

/** Like `sendReply`, but charges a large body to the connection until the client has read it. */
export function sendChargedReply(
  { account }: HttpRequest,
  response: HttpResponse,
  reply: HttpReply,
): void {
  const { status, headers, body } = reply
  if (account === undefined || body.length < CHARGED_BODY_BYTES) return sendReply(response, reply)
  const bytes = typeof body === 'string' ? Buffer.from(body) : body
  let chargedBytes = bytes.length
  account.reserve('transfer', chargedBytes)
  const end = (): void => {
    account.release('transfer', chargedBytes)
    chargedBytes = 0
    response.end()
  }
  response.start(status, { ...headers, 'content-length': String(bytes.length) })
  response.onDrain(end)
  response.onGone(end)
  if (response.write(bytes)) end()
}

/**
 * Like `sendChargedReply`, for a reply that no pool has admitted. A client that has left others unread
 * gets `refusal` instead while there is no room.
 */
export function sendReplyIfRoom(
  request: HttpRequest,
  response: HttpResponse,
  reply: HttpReply,
  refusal: HttpReply,
): void {
  const { account } = request
  const hasUnread = account !== undefined && account.balance.bytesOf('transfer') > 0
  const isRefused = hasUnread && reply.body.length >= CHARGED_BODY_BYTES && !account.hasRoom()
  sendChargedReply(request, response, isRefused ? refusal : reply)
}
