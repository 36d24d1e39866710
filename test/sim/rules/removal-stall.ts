/**
 * The only stall that a schedule may end in: one of two voters has applied its own removal, and the
 * other crashed before it had recorded the commit. See RawNode.applyConfChange.
 */

import type { RaftStatus } from '../../../src/raft/status.ts'
import type { Entry, MemberId } from '../../../src/raft/types.ts'
import { confChangeOf, membershipChange } from '../../../src/server/apply/log-entry.ts'

/** `departed` lists the members that have stopped because they learned of their removal. */
export function isStalledByRemoval(
  { id, voters, commit }: Pick<RaftStatus, 'id' | 'voters' | 'commit'>,
  durableEntries: readonly Entry[],
  departed: readonly MemberId[],
): boolean {
  if (voters.length !== 2 || !voters.includes(id)) return false
  const peer = voters.find((voter) => voter !== id)!
  if (!departed.includes(peer)) return false
  return durableEntries.some((entry) => entry.index > commit && removes(entry, peer))
}

function removes(entry: Entry, id: MemberId): boolean {
  if (entry.type !== 'EntryConfChange') return false
  const change = membershipChange(confChangeOf(entry), entry)
  return change.type === 'remove' && change.id === id
}
