import type { HttpHeaders } from '../http-exchange.ts'

const INVALID_VALUE_CHAR = /[^\t -~\u0080-\u00ff]/
/** Most responses share a few header objects. */
const known = new WeakMap<HttpHeaders, string>()

/** Serializes response headers. The result is cached, so the object must not change. */
export function headerLines(headers: HttpHeaders): string {
  const kept = known.get(headers)
  if (kept !== undefined) return kept
  let lines = ''
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue
    if (INVALID_VALUE_CHAR.test(value)) throw new TypeError(`${name} has an invalid header value`)
    lines += `${name}: ${value}\r\n`
  }
  known.set(headers, lines)
  return lines
}
