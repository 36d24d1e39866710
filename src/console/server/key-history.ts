/** Lists the latest changes of a key or a prefix, with the values before and after. */

import type { ListedChange, HistoryResponse, TimesResponse } from '../api-types.ts'
import { prefixRange, type KeyRange } from '../../base/key-range.ts'
import { leaseOf, valueOf, type EncodedKeyValue } from '../../mvcc/kv.ts'
import type { PastChange, Store } from '../../mvcc/store.ts'
import type { Yield } from '../../server/reads/sliced-reads.ts'
import type { ResponseRoom } from './response-room.ts'
import { invalidArgument, type ConsoleRequest } from './console-request.ts'

const CHANGES = 50
const CHANGES_MAX = 1000
/** Limits the record bytes in one response. The first change is always included. */
const RESPONSE_BYTES = 4 * 1024 * 1024
const SLICE_BYTES = 256 * 1024
const SLICE_CHANGES = 100
/** Live keeps up to 2,000 changes. */
const TIMES_MAX = 2000

/** Maps a revision to its time, if known, and to its user and its message, or ''. */
export interface RevisionTimes {
  timeOf(revision: number): number | undefined
  userOf(revision: number): string
  messageOf(revision: number): string
}

export async function keyHistory(
  store: Store,
  times: RevisionTimes,
  request: ConsoleRequest,
  yieldTurn: Yield,
  room: ResponseRoom,
): Promise<HistoryResponse> {
  const limit = request.limit('limit', CHANGES, CHANGES_MAX)
  // Pin the history, because reading it takes several turns.
  const pin = store.pin(store.compactedRevision)
  try {
    return await readHistory(store, times, historyRange(request), limit, yieldTurn, room)
  } finally {
    pin.release()
  }
}

/** Returns the time of each revision in the request. */
export function viewTimes(times: RevisionTimes, request: ConsoleRequest): TimesResponse {
  const revisions = request.integers('revisions')
  if (revisions.length > TIMES_MAX) {
    throw invalidArgument(`revisions must be a list of at most ${TIMES_MAX} integers`)
  }
  return { times: revisions.map((revision) => times.timeOf(revision) ?? null) }
}

async function readHistory(
  store: Store,
  times: RevisionTimes,
  range: KeyRange,
  limit: number,
  yieldTurn: Yield,
  room: ResponseRoom,
): Promise<HistoryResponse> {
  const revision = store.currentRevision
  const found = store.newestChanges(range, limit + 1)
  const changes: ListedChange[] = []
  let bytes = 0
  let slice = 0
  for (const change of found.slice(0, limit)) {
    if (bytes > RESPONSE_BYTES) break
    const [described, read] = describeChange(store, times, change, room)
    changes.push(described)
    bytes += read
    slice += read
    if (slice < SLICE_BYTES && changes.length % SLICE_CHANGES !== 0) continue
    slice = 0
    await yieldTurn()
  }
  const compactedRevision = Math.max(0, store.compactedRevision)
  return { revision, changes, more: found.length > changes.length, compactedRevision }
}

function historyRange(request: ConsoleRequest): KeyRange {
  const key = request.key('key')
  return request.flag('isFolder') ? prefixRange(key) : { type: 'point', key }
}

/** Returns the change and the number of bytes read for it. */
function describeChange(
  store: Store,
  times: RevisionTimes,
  change: PastChange,
  room: ResponseRoom,
): [ListedChange, number] {
  const { key, main, version, previous } = change
  const put = version === 0 ? undefined : store.record(change)
  const before = previous === undefined ? undefined : store.record(previous)
  const record = put ?? before
  const described = {
    key: room.base64(key),
    revision: main,
    version,
    value: valueIn(record, room),
    previous: put === undefined ? null : valueIn(before, room),
    lease: String(record === undefined ? 0n : leaseOf(record)),
    time: times.timeOf(main) ?? null,
    user: times.userOf(main),
    message: times.messageOf(main),
  }
  return [described, (put?.length ?? 0) + (before?.length ?? 0)]
}

function valueIn(record: EncodedKeyValue | undefined, room: ResponseRoom): string | null {
  return record === undefined ? null : room.base64(valueOf(record))
}
