/** The last changes of a key, or of all below a prefix, with the values before and after. */

import type { Change, HistoryAnswer } from '../answers.ts'
import { prefixRange, type KeyRange } from '../../base/key-range.ts'
import { leaseOf, valueOf, type EncodedKeyValue } from '../../mvcc/kv.ts'
import type { PastChange, Store } from '../../mvcc/store.ts'
import type { GiveWay } from '../../server/consensus/sliced-reads.ts'
import { base64 } from './prefix.ts'
import type { Question } from './question.ts'

const CHANGES = 50
const CHANGES_MAX = 1000
/** Records of one answer; the first change is there in any case. */
const ANSWER_BYTES = 4 * 1024 * 1024
const SLICE_BYTES = 256 * 1024
const SLICE_CHANGES = 100

/** When a revision came, if that is known. */
export interface RevisionTimes {
  timeOf(revision: number): number | undefined
}

export async function keyHistory(
  store: Store,
  times: RevisionTimes,
  question: Question,
  giveWay: GiveWay,
): Promise<HistoryAnswer> {
  const limit = question.limit('limit', CHANGES, CHANGES_MAX)
  // What is found now is read in this turn and in later ones.
  const pin = store.pin(store.compactedRevision)
  try {
    return await readHistory(store, times, historyRange(question), limit, giveWay)
  } finally {
    pin.release()
  }
}

async function readHistory(
  store: Store,
  times: RevisionTimes,
  range: KeyRange,
  limit: number,
  giveWay: GiveWay,
): Promise<HistoryAnswer> {
  const found = store.newestChanges(range, limit + 1)
  const changes: Change[] = []
  let bytes = 0
  let slice = 0
  for (const change of found.slice(0, limit)) {
    if (bytes > ANSWER_BYTES) break
    const [told, read] = tell(store, times, change)
    changes.push(told)
    bytes += read
    slice += read
    if (slice < SLICE_BYTES && changes.length % SLICE_CHANGES !== 0) continue
    slice = 0
    await giveWay()
  }
  const compactedRevision = Math.max(0, store.compactedRevision)
  return { changes, more: found.length > changes.length, compactedRevision }
}

function historyRange(question: Question): KeyRange {
  const key = question.key('key')
  return question.flag('isFolder') ? prefixRange(key) : { type: 'point', key }
}

/** And how much there was to read for it. */
function tell(store: Store, times: RevisionTimes, change: PastChange): [Change, number] {
  const { key, main, version, previous } = change
  const put = version === 0 ? undefined : store.record(change)
  const before = previous === undefined ? undefined : store.record(previous)
  const record = put ?? before
  const told = {
    key: base64(key),
    revision: main,
    version,
    value: valueIn(record),
    previous: put === undefined ? null : valueIn(before),
    lease: String(record === undefined ? 0n : leaseOf(record)),
    time: times.timeOf(main) ?? null,
  }
  return [told, (put?.length ?? 0) + (before?.length ?? 0)]
}

function valueIn(record: EncodedKeyValue | undefined): string | null {
  return record === undefined ? null : Buffer.from(valueOf(record)).toString('base64')
}
