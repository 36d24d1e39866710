/**
 * The members of the cluster when a log has been applied to its end, told before it is. Changes
 * that will be refused when they are applied are left out by the same rules.
 */

import type { Entry } from '../../raft/types.ts'
import type { Checkpoint } from '../apply/checkpoint.ts'
import { confChangeOf, membershipChange } from '../apply/log-entry.ts'
import { Membership } from '../apply/membership.ts'

/** `entries` are those of the log; what the checkpoint has is not counted twice. */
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
