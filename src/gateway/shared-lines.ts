/** Converts a large message to JSON once for all the streams that send it. */

import type { SharedMessage } from '../rpc/message-parts.ts'

/** The lines made from each body's buffer. A line lives only as long as some socket needs it. */
const LINES = new WeakMap<ArrayBufferLike, Map<string, WeakRef<ArrayBufferLike>>>()

/** Calls `toLine` unless the line of an equal message is still in memory. */
export function sharedLine(message: SharedMessage, toLine: (bytes: Buffer) => string): Buffer {
  const { head, body } = message
  const lines = LINES.get(body.buffer) ?? new Map<string, WeakRef<ArrayBufferLike>>()
  const name = `${body.byteOffset} ${body.length} ${head.join()}`
  let line = lines.get(name)?.deref()
  if (line === undefined) {
    line = new TextEncoder().encode(toLine(message.whole())).buffer
    LINES.set(body.buffer, lines.set(name, new WeakRef(line)))
  }
  return Buffer.from(line)
}
