/** Converts a large message to a line of JSON once for all the streams that send it. */

import type { MessageSlice, SharedMessage } from '../rpc/message-parts.ts'

/**
 * The texts made from each body's buffer. A garbage collection drops those that no socket needs.
 */
const TEXTS = new WeakMap<ArrayBufferLike, Map<string, WeakRef<ArrayBufferLike>>>()

const LIST_END = ']}'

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

/** A part of a line, and the size of its later parts. Streams share the bytes of `list`. */
export interface LinePart {
  readonly start: Buffer
  readonly list: Buffer
  /** Only the last part has one. */
  readonly end: Buffer | undefined
  /** The size of the line after `list`. */
  readonly leftBytes: number
}

/**
 * Converts the slices of long messages. Streams that use the same object share its measurements.
 */
export class SlicedLines {
  readonly #toJson: (bytes: Uint8Array) => string

  constructor(toJson: (bytes: Uint8Array) => string) {
    this.#toJson = toJson
  }

  /** Counts the slice's elements, and the comma or bracket before them. */
  readonly sizeOf = (body: Uint8Array): number => {
    const text = this.#textOf(body)
    return text.length - text.indexOf('[') - LIST_END.length
  }

  partOf({ head, body, leftBytes }: MessageSlice, lineEnd: string): LinePart {
    const text = this.#textOf(body)
    const list = text.subarray(head ? 1 : text.indexOf('[') + 1, -LIST_END.length)
    const start = head ? `{"result":${this.#toJson(head).slice(0, -1)},` : ','
    const end = Buffer.from(`${LIST_END}}${lineEnd}`)
    return {
      start: Buffer.from(start),
      list,
      end: leftBytes > 0 ? undefined : end,
      leftBytes: leftBytes + end.length,
    }
  }

  /** A body alone is an object with one list: `{"events":[…]}`. */
  #textOf(body: Uint8Array): Buffer {
    return cachedText(body, 'list', () => new TextEncoder().encode(this.#toJson(body)))
  }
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
