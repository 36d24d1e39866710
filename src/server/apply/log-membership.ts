/**
 * Predicts the membership after a log is fully applied. Changes that will be rejected when they are
 * applied are skipped by the same rules.
 */

import type { Entry } from '../../raft/types.ts'
import type { Checkpoint } from './checkpoint.ts'
import { confChangeOf, membershipChange } from './log-entry.ts'
import { Membership } from './membership.ts'

/** Skips the entries that the checkpoint already includes. */
export function membershipAtEnd(
  checkpoint: Pick<Checkpoint, 'clusterId' | 'membership' | 'appliedIndex'>,
  entries: readonly Entry[],
): Membership {
  const membership = new Membership(checkpoint.clusterId, checkpoint.membership)
  for (const entry of entries) {
    if (entry.type !== 'EntryConfChange' || entry.index <= checkpoint.appliedIndex) continue
    const change = membershipChange(confChangeOf(entry), entry)
    if (membership.problemWith(change) === undefined) membership.apply(change)
  }
  return membership
}
