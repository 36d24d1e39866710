/**
 * Handles Upgrade headers in node:http: WebSocket is accepted, and h2c is ignored. Node detaches the
 * parser for any Upgrade header, so such a request is put back without that header.
 */

import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'

/**
 * From Node 26 on, the parser consumes the body too, so the request cannot be put back. There we decline the
 * upgrade instead, although node:http then drops a request that is pipelined after it.
 */
export const CAN_PUT_BACK = parseInt(process.versions.node, 10) < 26

export function isForWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket'
}

/** `head` holds the bytes that followed the request's headers. */
export function putBack(request: IncomingMessage, socket: Duplex, head: Buffer): void {
  const { method, url, httpVersion, rawHeaders } = request
  let text = `${method} ${url} HTTP/${httpVersion}\r\n`
  for (let at = 0; at < rawHeaders.length; at += 2) {
    if (rawHeaders[at]?.toLowerCase() === 'upgrade') continue
    text += `${rawHeaders[at]}: ${rawHeaders[at + 1]}\r\n`
  }
  socket.unshift(Buffer.concat([Buffer.from(`${text}\r\n`, 'latin1'), head]))
}
