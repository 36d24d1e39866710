/**
 * A member as the source of its own backup, which gets the time and the user of each revision too. A
 * watch proves that the history continues and catches up; then the member's `RevisionTail` takes over.
 */

import { once } from 'node:events'
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import { unpack } from 'msgpackr'
import type { FeedOptions, FeedPosition } from '../client/revision-feed.ts'
import { isTombstoneRecord, keyOf, leaseOf } from '../mvcc/kv.ts'
import type { BackupSource, SourceBatch, StampRun } from './ports.ts'
import type { Tail, TailRequest } from './revision-tail.ts'
import { SYSTEM_CLOCK } from './system-clock.ts'

const TAKE_MS = 200

/** `openTail` hands a port to a new `RevisionTail`. */
export function ownFeed(
  watch: BackupSource['follow'],
  openTail: (port: MessagePort) => void,
): BackupSource['follow'] {
  return async function* (from, options) {
    const { port1: port, port2 } = new MessageChannel()
    openTail(port2)
    try {
      for (let position = from; options.signal?.aborted !== true;) {
        for await (const batch of followOnce(watch(position, options), port, options)) {
          yield batch
          position = positionAfter(position, batch)
        }
      }
    } finally {
      port.close()
    }
  }
}

/** Ends when the tail has dropped revisions. */
async function* followOnce(
  watched: AsyncIterable<SourceBatch>,
  port: MessagePort,
  { signal }: FeedOptions,
): AsyncGenerator<SourceBatch> {
  let tailStart = Infinity
  for await (const batch of watched) {
    const [first] = batch.revisions
    if (first && tailStart === Infinity) tailStart = (await ask<Tail>(port, 'take')).last
    const last = Math.min(batch.revision, tailStart)
    const runs = first ? await ask<StampRun[]>(port, { start: first.revision - 1, last }) : []
    const stamps = runs.flatMap(([count, stamp]) => Array.from({ length: count }, () => stamp))
    const revisions = batch.revisions.slice(0, stamps.length)
    yield {
      ...batch,
      revision: last,
      revisions: revisions.map((one, at) => ({ ...one, stamp: stamps[at] })),
    }
    if (last === tailStart) break
  }
  for (;;) {
    await SYSTEM_CLOCK.sleep(TAKE_MS, signal)
    if (signal?.aborted === true) return
    const tail = await ask<Tail>(port, 'take')
    if (tail.start !== tailStart) return
    tailStart = tail.last
    yield batchOf(tail)
  }
}

function batchOf({ start, last: revision, lastAt, leases, stamps, ...tail }: Tail): SourceBatch {
  const progress = { revision, sourceRevision: revision }
  if (revision === start) return { ...progress, revisions: [] }
  // The log keeps the bytes for longer than the tail does.
  const bytes = Buffer.from(tail.bytes)
  const changes = (unpack(bytes.subarray(lastAt)) as Uint8Array[]).map((record) => {
    const [key, lease] = [keyOf(record), leaseOf(record)]
    return { key, isDeletion: isTombstoneRecord(record), lease, record }
  })
  const [count = 1, stamp] = stamps.at(-1) ?? []
  const packed = {
    first: start + 1,
    count: revision - start - 1,
    bytes: bytes.subarray(0, lastAt),
    stamps: stamps.with(-1, [count - 1, stamp]),
    leases,
  }
  return {
    ...progress,
    ...(packed.count > 0 && { packed }),
    revisions: [{ revision, changes, stamp }],
  }
}

function positionAfter(before: FeedPosition, { revision, revisions }: SourceBatch): FeedPosition {
  const records = revisions.at(-1)?.changes.map(({ record }) => record) ?? before.records
  return { ...before, revision, records }
}

async function ask<Response>(port: MessagePort, request: TailRequest): Promise<Response> {
  port.postMessage(request, [])
  const [response] = (await once(port, 'message')) as [Response]
  return response
}
