/**
 * Parses the head of a plain HTTP/1.1 request. Clients repeat the same few heads, so the results
 * are cached by text.
 */

import type { HttpHeaders } from '../http-exchange.ts'

export interface PlainHead {
  readonly method: string
  readonly target: string
  readonly headers: HttpHeaders
  readonly bodyBytes: number
}

/** Matches the method, a path with an optional query, and the header lines. */
const HEAD = /^(GET|POST) (\/[!"$-~]*) HTTP\/1\.1\r\n((?:[\w!#$%&'*+.^`|~-]+:[ -~]*\r\n)+)$/
const LENGTH = /^\d{1,9}$/
/**
 * Headers left to node:http: they change how the connection continues or where the body ends, and
 * Node turns `set-cookie` into an array.
 */
const SPECIAL: ReadonlySet<string> = new Set([
  'expect',
  'proxy-connection',
  'set-cookie',
  'transfer-encoding',
])
/** Java's client and curl offer HTTP/2 on every first request, but accept HTTP/1.1. */
const KEEP_ALIVE = /^(?:(?:keep-alive|upgrade|http2-settings)(?: *, *|$))+$/i

/** Otherwise identical requests need one cache entry for each body length. */
const KNOWN_MAX = 1024
/** Longer heads carry tokens or cookies, and would fill memory. */
const KNOWN_LENGTH_MAX = 1024
const known = new Map<string, PlainHead>()

/** `text` is the request line and the header lines. Returns undefined to defer to node:http. */
export function plainHeadOf(text: string): PlainHead | undefined {
  const kept = known.get(text)
  if (kept !== undefined) return kept
  const head = readHead(text)
  if (head === undefined || text.length > KNOWN_LENGTH_MAX) return head
  if (known.size >= KNOWN_MAX) known.clear()
  known.set(text, head)
  return head
}

function readHead(text: string): PlainHead | undefined {
  const [, method, target, lines] = HEAD.exec(text) ?? []
  if (method === undefined || target === undefined || lines === undefined) return undefined
  const headers = readHeaders(lines)
  if (headers?.['host'] === undefined) return undefined
  const length = headers['content-length'] ?? '0'
  return LENGTH.test(length) ? { method, target, headers, bodyBytes: Number(length) } : undefined
}

function readHeaders(lines: string): HttpHeaders | undefined {
  const headers: Record<string, string> = {}
  for (let at = 0; at < lines.length;) {
    const colon = lines.indexOf(':', at)
    const end = lines.indexOf('\r', colon)
    const name = lines.slice(at, colon).toLowerCase()
    const value = lines.slice(colon + 1, end).trim()
    // The rule for joining repeated headers depends on the name.
    if (headers[name] !== undefined || SPECIAL.has(name)) return undefined
    if (name === 'connection' && !KEEP_ALIVE.test(value)) return undefined
    if (name === 'upgrade' && value.toLowerCase() !== 'h2c') return undefined
    headers[name] = value
    at = end + 2
  }
  return headers
}
