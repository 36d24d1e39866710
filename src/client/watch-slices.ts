/** Decodes a watch stream in slices of bounded size, however its server has divided the events. */

import { WatchService, type WatchResponse } from '../codec/generated/etcdserverpb.ts'
import { decodeKeyValue, type Event } from '../codec/generated/mvccpb.ts'
import { Reader } from '../codec/wire.ts'

/** A slice has this many encoded bytes, and up to two events more. */
const SLICE_BYTES = 64 * 1024
const EVENTS_TAG = 0x5a

/**
 * Yields a stream's responses. `fragment` is set exactly if the next response continues the last
 * revision of this one, so a revision never ends with an empty response. A cancellation may
 * interrupt a revision.
 */
export async function* slicesIn(
  messages: AsyncIterable<Uint8Array>,
): AsyncGenerator<WatchResponse, void> {
  // Only the next event shows whether a fragment's last event ends its revision.
  let held: Event | undefined
  for await (const message of messages) {
    for (const response of fragmentsOf(message)) {
      if (response.canceled || (held === undefined && !response.fragment)) {
        held = undefined
        yield response
        continue
      }
      const events = held === undefined ? [...response.events] : [held, ...response.events]
      held = response.fragment ? events.pop() : undefined
      const last = events.at(-1)
      if (last === undefined) continue
      const fragment = held !== undefined && revisionOf(held) === revisionOf(last)
      yield { ...response, events, fragment }
    }
  }
}

/** Joins slices into responses of whole revisions. It drops a revision that is interrupted. */
export async function* joined(
  slices: AsyncIterable<WatchResponse>,
): AsyncGenerator<WatchResponse, void> {
  let parts: (readonly Event[])[] = []
  for await (const slice of slices) {
    parts.push(slice.events)
    if (slice.fragment) continue
    const response =
      parts.length === 1 || slice.canceled ? slice : { ...slice, events: parts.flat() }
    parts = []
    yield response
  }
}

export function revisionOf({ kv }: Event): number {
  return kv === undefined ? 0 : decodeKeyValue(kv).modRevision
}

/** etcd sends a revision of any size as one message, whose events would cost far more as objects. */
function* fragmentsOf(message: Uint8Array): Generator<WatchResponse, void, void> {
  const { decode } = WatchService.watch.client
  if (message.length <= SLICE_BYTES) return yield decode(message)
  const { head, pieces } = split(message)
  const shared = decode(head)
  for (const [index, piece] of pieces.entries()) {
    const fragment = shared.fragment || index < pieces.length - 1
    yield { ...shared, events: decode(piece).events, fragment }
  }
}

/** Cuts a message between its fields. `head` has all fields but the events. */
function split(message: Uint8Array): { head: Uint8Array; pieces: Uint8Array[] } {
  const reader = new Reader(message)
  const fields: Uint8Array[] = []
  const pieces: Uint8Array[] = []
  for (let start = 0; reader.pos < reader.end;) {
    const at = reader.pos
    const tag = reader.tag()
    reader.skip(tag)
    if (tag !== EVENTS_TAG) fields.push(message.subarray(at, reader.pos))
    if (reader.pos - start < SLICE_BYTES && reader.pos < reader.end) continue
    pieces.push(message.subarray(start, reader.pos))
    start = reader.pos
  }
  return { head: Buffer.concat(fields), pieces }
}
