/**
 * A member as the source of its own backup, which gets the time and the user of each revision too.
 * A watch proves that the history continues and catches up; then the member's `RevisionTail` takes
 * over.
 */

import { unpack } from 'msgpackr'
import type { FeedOptions } from '../../client/revision-feed.ts'
import { RevisionMark } from '../../client/revision-mark.ts'
import type { Remote } from './port-calls.ts'
import { lastRecordsOf, type BackupClock, type BackupSource, type SourceBatch } from '../ports.ts'
import type { Tail, TailCalls } from './revision-tail.ts'

const TAKE_MS = 250

export function ownFeed(
  watch: BackupSource['follow'],
  tails: Remote<TailCalls>,
  clock: BackupClock,
): BackupSource['follow'] {
  return async function* (from, options) {
    const id = await tails.openTail()
    const tail = { id, tails, clock }
    try {
      for (let position = from; options.signal?.aborted !== true;) {
        for await (const batch of followOnce(watch(position, options), tail, options)) {
          yield batch
          const records = lastRecordsOf(batch)
          const mark = records ? RevisionMark.of(records) : position.mark
          position = { ...position, revision: batch.revision, mark }
        }
      }
    } finally {
      await tails.closeTail(id)
    }
  }
}

interface OpenTail {
  readonly id: number
  readonly tails: Remote<TailCalls>
  readonly clock: BackupClock
}

/** Ends when the tail has dropped revisions. */
async function* followOnce(
  watched: AsyncIterable<SourceBatch>,
  { id, tails, clock }: OpenTail,
  { signal }: FeedOptions,
): AsyncGenerator<SourceBatch> {
  let tailStart = Infinity
  for await (const batch of watched) {
    const [first] = batch.revisions
    if (first && tailStart === Infinity) tailStart = (await tails.takeTail(id)).last
    const last = Math.min(batch.revision, tailStart)
    const revisions = batch.revisions.filter(({ revision }) => revision <= last)
    const stamps = first ? await tails.stamps(id, first.revision, last) : []
    // The batch may have waited in a buffer, so its header does not show where the member is now.
    const sourceRevision = await tails.currentRevision()
    yield { ...batch, revision: last, sourceRevision, revisions, stamps }
    if (last === tailStart) break
  }
  for (;;) {
    await clock.sleep(TAKE_MS, signal)
    if (signal?.aborted === true) return
    const tail = await tails.takeTail(id)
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
