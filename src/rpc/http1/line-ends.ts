/**
 * Request heads whose lines end in a lone LF, as `printf … | nc` and hand-written probes send them.
 * RFC 9112 §2.2 lets a server accept them and Go does, but node:http does not.
 */

/** Such heads are short. The limit bounds the cost of searching again after every chunk. */
const HEAD_BYTES_MAX = 8 * 1024
const REQUEST_LINE = /^[A-Z]+ \S+ HTTP\/1\.[01]\r?\n/
const HEAD_END = /\n\r?\n/
const LONE_LF = /(?<!\r)\n/g

/**
 * Returns `bytes` with CRLF at the end of every line of the first head; the body stays as it is.
 * Returns 'incomplete' while the rest of such a head is missing, and undefined for all other input.
 */
export function withCrlf(bytes: Buffer): Buffer | 'incomplete' | undefined {
  const text = bytes.toString('latin1', 0, HEAD_BYTES_MAX)
  if (!REQUEST_LINE.test(text)) return undefined
  const end = HEAD_END.exec(text)
  const head = end === null ? text : text.slice(0, end.index + end[0].length)
  const repaired = head.replace(LONE_LF, '\r\n')
  if (repaired === head) return undefined
  if (end === null) return bytes.length < HEAD_BYTES_MAX ? 'incomplete' : undefined
  return Buffer.concat([Buffer.from(repaired, 'latin1'), bytes.subarray(head.length)])
}
