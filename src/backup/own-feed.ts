/**
 * A member as the source of its own backup, which gets the time and the user of each revision too. A
 * watch proves that the history continues and catches up; then the member's `RevisionTail` takes over.
 */

import { MessageChannel, type MessagePort } from 'node:worker_threads'
import { unpack } from 'msgpackr'
import type { FeedOptions } from '../client/revision-feed.ts'
import { callsOver, type CallPort } from './port-calls.ts'
import { lastRecordsOf, type BackupSource, type SourceBatch } from './ports.ts'
import type { RevisionTail, Tail } from './revision-tail.ts'
import { SYSTEM_CLOCK } from './system-clock.ts'

const TAKE_MS = 250

/** `openTail` hands a port to a new `RevisionTail`. */
export function ownFeed(
  watch: BackupSource['follow'],
  openTail: (port: MessagePort) => void,
): BackupSource['follow'] {
  return async function* (from, options) {
    const { port1: port, port2 } = new MessageChannel()
    openTail(port2)
    const call = callsOver<RevisionTail>(port)
    try {
      for (let position = from; options.signal?.aborted !== true;) {
        for await (const batch of followOnce(watch(position, options), call, options)) {
          yield batch
          const records = lastRecordsOf(batch) ?? position.records
          position = { ...position, revision: batch.revision, records }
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
  call: CallPort<RevisionTail>,
  { signal }: FeedOptions,
): AsyncGenerator<SourceBatch> {
  let tailStart = Infinity
  for await (const batch of watched) {
    const [first] = batch.revisions
    if (first && tailStart === Infinity) tailStart = (await call('take')).last
    const last = Math.min(batch.revision, tailStart)
    const revisions = batch.revisions.filter(({ revision }) => revision <= last)
    const stamps = first ? await call('stamps', first.revision, last) : []
    yield { ...batch, revision: last, revisions, stamps }
    if (last === tailStart) break
  }
  for (;;) {
    await SYSTEM_CLOCK.sleep(TAKE_MS, signal)
    if (signal?.aborted === true) return
    const tail = await call('take')
    if (tail.start !== tailStart) return
    tailStart = tail.last
    yield batchOf(tail)
  }
}

function batchOf({ start, last, bytes, lastAt, leases, stamps }: Tail): SourceBatch {
  const progress = { revision: last, sourceRevision: last, revisions: [] }
  if (last === start) return progress
  // A copy, because these records outlive the batch.
  const lastRecords = unpack(Buffer.from(bytes.subarray(lastAt))) as Uint8Array[]
  return { ...progress, stamps, packed: { length: last - start, bytes, lastRecords, leases } }
}
