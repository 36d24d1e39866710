/**
 * The head of a plain request of HTTP/1.1. Clients send the same few again and again, so that what one
 * says is kept beside its text.
 */

import type { HttpHeaders } from '../http-exchange.ts'

export interface PlainHead {
  readonly method: string
  readonly target: string
  readonly headers: HttpHeaders
  readonly bodyBytes: number
}

/** Method, a path and perhaps a query, and lines of a name and a value each. */
const HEAD = /^(GET|POST) (\/[!"$-~]*) HTTP\/1\.1\r\n((?:[\w!#$%&'*+.^`|~-]+:[ -~]*\r\n)+)$/
const LENGTH = /^\d{1,9}$/
/** These change how the connection goes on, or where the body ends. Node makes a list of `set-cookie`. */
const SPECIAL: ReadonlySet<string> = new Set([
  'expect',
  'proxy-connection',
  'set-cookie',
  'transfer-encoding',
])
/** Java's client and curl offer HTTP/2 with every first request, and are content with HTTP/1.1. */
const LASTING = /^(?:(?:keep-alive|upgrade|http2-settings)(?: *, *|$))+$/i

/** One for each length of a body, as far as clients differ in nothing else. */
const KNOWN_MAX = 1024
/** Longer ones have tokens or cookies, and would fill the memory. */
const KNOWN_LENGTH_MAX = 1024
const known = new Map<string, PlainHead>()

/** `text` is the first line and those of the headers. Undefined is for node:http to decide about. */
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
    // How several of a name are joined depends on the name.
    if (headers[name] !== undefined || SPECIAL.has(name)) return undefined
    if (name === 'connection' && !LASTING.test(value)) return undefined
    if (name === 'upgrade' && value.toLowerCase() !== 'h2c') return undefined
    headers[name] = value
    at = end + 2
  }
  return headers
}
