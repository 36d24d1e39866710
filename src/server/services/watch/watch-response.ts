/**
 * Encodes WatchResponse messages. Events arrive encoded from the hub and are the last field, so a
 * response is a small head followed by their bytes.
 */

import {
  encodeWatchResponse,
  sizeOfWatchResponse,
  writeWatchResponse,
  type WatchResponseInput,
} from '../../../codec/etcdserverpb.ts'
import type { EventsOutput, WatchOutput, WatchRejection } from '../../../mvcc/watch-output.ts'
import { errorText, goErrorText } from '../../errors.ts'
import type { ResponseHeaders } from '../../consensus/response-header.ts'

/** A larger response is not cached for the next stream. */
const KEPT_BYTES_MAX = 128 * 1024
/** The watch id that means no watch, or all watches of a stream. */
const NO_WATCH = -1n

const REASONS: Readonly<Record<WatchRejection, string>> = {
  compacted: errorText('compacted'),
  'empty-range': 'mvcc: watcher range is empty',
  'duplicate-id': 'mvcc: duplicate watch ID provided on the WatchStream',
  'permission-denied': goErrorText('permission-denied'),
  'user-empty': goErrorText('user-empty'),
  'auth-old-revision': goErrorText('auth-old-revision'),
  'invalid-auth-token': goErrorText('invalid-auth-token'),
}

export class WatchResponses {
  readonly #headers: ResponseHeaders
  readonly #fragmentBytes: number
  /** The last response encoded. Streams with identical watches get identical responses. */
  #last:
    | { readonly output: EventsOutput; readonly term: number; readonly bytes: Uint8Array }
    | undefined

  /** If a watch allows fragments, responses are split between events at `fragmentBytes`. */
  constructor(headers: ResponseHeaders, fragmentBytes: number) {
    this.#headers = headers
    this.#fragmentBytes = fragmentBytes
  }

  /** Returns one message for an output, or several if its events are fragmented. */
  encode(output: WatchOutput): readonly Uint8Array[] {
    if (output.type === 'events') return this.#encodeEvents(output)
    return [encodeWatchResponse(this.#control(output))]
  }

  #control(output: Exclude<WatchOutput, EventsOutput>): WatchResponseInput {
    switch (output.type) {
      case 'created': {
        const { watchId, revision } = output
        return { header: this.#headers.at(revision), watchId, created: true }
      }
      case 'rejected':
        return {
          header: this.#headers.at(output.revision),
          watchId: NO_WATCH,
          created: true,
          canceled: true,
          cancelReason: REASONS[output.reason],
        }
      case 'cancelled': {
        const { watchId, revision } = output
        return { header: this.#headers.at(revision), watchId, canceled: true }
      }
      case 'revoked': {
        const { watchId, revision } = output
        const cancelReason = REASONS['permission-denied']
        return { header: this.#headers.at(revision), watchId, canceled: true, cancelReason }
      }
      case 'compacted': {
        const { watchId, compactRevision } = output
        return { header: this.#headers.at(0), watchId, canceled: true, compactRevision }
      }
      case 'progress': {
        const { watchId = NO_WATCH, revision } = output
        return { header: this.#headers.at(revision), watchId }
      }
    }
  }

  #encodeEvents(output: EventsOutput): readonly Uint8Array[] {
    const { revision, watchId, events } = output
    const header = this.#headers.at(revision)
    const term = header.raftTerm ?? 0
    const last = this.#last
    if (last !== undefined && last.term === term && isAlike(last.output, output)) {
      return [last.bytes]
    }
    const head = { header, watchId }
    const pieces = output.fragment ? this.#cut(head, events) : [events]
    const messages = pieces.map((piece, i) =>
      join(i < pieces.length - 1 ? { ...head, fragment: true } : head, piece),
    )
    const [bytes] = messages
    // Do not cache a large response: it would stay in memory until the next one.
    const isKept = messages.length === 1 && bytes !== undefined && bytes.length <= KEPT_BYTES_MAX
    this.#last = isKept ? { output, term, bytes } : undefined
    return messages
  }

  /** Splits as etcd does: each piece gets as many events as fit, and at least one. */
  #cut(head: WatchResponseInput, events: readonly Uint8Array[]): (readonly Uint8Array[])[] {
    const whole = events.reduce((sum, { length }) => sum + length, sizeOfWatchResponse(head))
    if (whole < this.#fragmentBytes || events.length < 2) return [events]
    const headSize = sizeOfWatchResponse({ ...head, fragment: true })
    let piece: Uint8Array[] = []
    const pieces = [piece]
    let size = headSize
    for (const event of events) {
      if (piece.length > 0 && size + event.length >= this.#fragmentBytes) {
        pieces.push((piece = []))
        size = headSize
      }
      piece.push(event)
      size += event.length
    }
    return pieces
  }
}

function isAlike(a: EventsOutput, b: EventsOutput): boolean {
  if (a.watchId !== b.watchId || a.revision !== b.revision || a.bytes !== b.bytes) return false
  if (a.fragment !== b.fragment || a.events.length !== b.events.length) return false
  for (let i = 0; i < a.events.length; i++) if (a.events[i] !== b.events[i]) return false
  return true
}

function join(head: WatchResponseInput, events: readonly Uint8Array[]): Uint8Array {
  const headSize = sizeOfWatchResponse(head)
  let size = headSize
  for (const { length } of events) size += length
  const bytes = Buffer.allocUnsafe(size)
  writeWatchResponse(bytes, headSize, head)
  let at = headSize
  for (const event of events) {
    bytes.set(event, at)
    at += event.length
  }
  return bytes
}
