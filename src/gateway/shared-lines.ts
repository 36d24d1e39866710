/** Converts a large message to a line of JSON once for all the streams that send it. */

import type { SharedMessage } from '../rpc/message-parts.ts'

/**
 * The texts made from each body's buffer. A garbage collection drops those that no socket needs.
 */
const TEXTS = new WeakMap<ArrayBufferLike, Map<string, WeakRef<ArrayBufferLike>>>()

/**
 * Equal messages share their line. Those that differ only in their head, as with another watch ID,
 * copy the body's JSON, which is far cheaper than converting it. `onCopied` gets a new line's size.
 */
export function sharedLine(
  { head, body }: SharedMessage,
  toJson: (bytes: Uint8Array) => string,
  onCopied: (bytes: number) => void,
): Buffer {
  return cachedText(body, head.join(), () => {
    const start = Buffer.from(`{"result":${toJson(head).slice(0, -1)},`)
    const rest = cachedText(body, 'body', () =>
      new TextEncoder().encode(`${toJson(body).slice(1)}}\n`),
    )
    const line = Buffer.allocUnsafeSlow(start.length + rest.length)
    line.set(start)
    line.set(rest, start.length)
    onCopied(line.length)
    return line
  })
}

/** `make` must return a view of a whole buffer. */
function cachedText(body: Uint8Array, kind: string, make: () => Uint8Array): Buffer {
  const texts = TEXTS.get(body.buffer) ?? new Map<string, WeakRef<ArrayBufferLike>>()
  TEXTS.set(body.buffer, texts)
  const name = `${body.byteOffset} ${body.length} ${kind}`
  let text = texts.get(name)?.deref()
  if (text === undefined) {
    text = make().buffer
    texts.set(name, new WeakRef(text))
  }
  return Buffer.from(text)
}
