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

/** Holds the responses of one stream's flush for the next stream. */
const CACHE_BYTES = 1024 * 1024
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

interface Encoded {
  readonly output: EventsOutput
  readonly term: number | undefined
  readonly messages: readonly Uint8Array[]
}

export class WatchResponses {
  readonly #headers: ResponseHeaders
  readonly #fragmentBytes: number
  /** The last response for each revision. Streams with identical watches get identical responses. */
  readonly #cache = new Map<number, Encoded>()
  #cachedBytes = 0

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

  clearCache(): void {
    this.#cache.clear()
    this.#cachedBytes = 0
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
    const term = header.raftTerm
    const last = this.#cache.get(revision)
    if (last !== undefined && last.term === term && isAlike(last.output, output))
      return last.messages
    const head = { header, watchId }
    const pieces = output.fragment ? this.#cut(head, events) : [events]
    const messages = pieces.map((piece, i) =>
      join(i < pieces.length - 1 ? { ...head, fragment: true } : head, piece),
    )
    this.#cache.set(revision, { output, term, messages })
    this.#cachedBytes += output.bytes
    if (this.#cachedBytes > CACHE_BYTES) this.clearCache()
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
  if (a.watchId !== b.watchId || a.bytes !== b.bytes) return false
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
