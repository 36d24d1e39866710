/**
 * Gets a follower's next entries from the leader's disk, once they have left its memory.
 *
 *   Ready.fetches ─► the caller reads ─► fetched() ─► progress.fetched ─► ordinary MsgApps
 *
 * Only committed entries are fetched, so they are valid however long the read takes. Each follower
 * has at most one read in flight and one result in memory.
 */

import { assert } from '../base/assert.ts'
import type { ReplicationProgress } from './progress.ts'
import { sliceWithin } from './raft-log.ts'
import type { RaftState } from './raft-state.ts'
import type { Entry, LogFetch, MemberId } from './types.ts'

/** With a single message in a small window, the link would idle while the follower writes it. */
const MESSAGES_PER_WINDOW = 4

/** Returns the follower's next entries if they have been read. Otherwise it requests them. */
export function fetchEntries(
  raft: RaftState,
  to: MemberId,
  progress: ReplicationProgress,
  maxBytes: number,
): Entry[] {
  const { next, fetched } = progress
  const start = next - (fetched[0]?.index ?? 0)
  const isProbing = progress.state === 'StateProbe'
  if (fetched[start] !== undefined) {
    // A probe may carry the founding entries, which must stay together.
    const shareBytes = isProbing ? Infinity : raft.config.maxInflightBytes / MESSAGES_PER_WINDOW
    return sliceWithin(fetched, start, fetched.length, Math.min(maxBytes, shareBytes))
  }
  // An empty probe finds the match without a read. At index 0, its response would be ignored.
  if (progress.isFetching || (isProbing && next > 1)) return []
  progress.isFetching = true
  const { committed, durable } = raft.log
  raft.fetches.push({ to, first: next, last: Math.min(committed, durable) })
  return []
}

export function onFetched(raft: RaftState, { to }: LogFetch, entries: readonly Entry[]): void {
  const progress = raft.tracker.progress(to)
  if (progress === undefined) return
  progress.isFetching = false
  if (raft.role !== 'leader') return
  for (const { index, term } of entries) {
    assert(term === (raft.log.term(index) ?? term), 'a fetched entry has the wrong term')
  }
  progress.fetched = entries
  progress.resume()
  raft.appendsDue = true
}
