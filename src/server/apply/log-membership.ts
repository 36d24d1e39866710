/**
 * Predicts the membership after a log is fully applied. Changes that will be rejected when they are
 * applied are skipped by the same rules.
 */

import type { Entry, MemberId } from '../../raft/types.ts'
import type { Checkpoint } from './checkpoint.ts'
import { confChangeOf, membershipChange, requestOf } from './log-entry.ts'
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

/** Sets the first cluster version in `entries`, unless the membership has one. */
export function setFirstVersion(membership: Membership, entries: readonly Entry[]): void {
  for (const entry of entries) {
    if (membership.clusterVersion !== '') return
    if (entry.type !== 'EntryNormal') continue
    const { request, timeMs } = requestOf(entry)
    if (request?.case === 'clusterVersion') membership.setClusterVersion(request.value, timeMs)
  }
}

/** Returns the client URLs that `entries` publish for members that have none in the checkpoint. */
export function clientUrlsIn(
  checkpoint: Parameters<typeof membershipAtEnd>[0],
  entries: readonly Entry[],
): ReadonlyMap<MemberId, readonly string[]> {
  const { members } = membershipAtEnd(checkpoint, entries)
  const missing = new Set(members.flatMap(({ id, clientUrls }) => (clientUrls[0] ? [] : id)))
  const found = new Map<MemberId, readonly string[]>()
  for (const entry of entries) {
    if (missing.size === 0) break
    if (entry.type !== 'EntryNormal' || entry.index <= checkpoint.appliedIndex) continue
    const { request } = requestOf(entry)
    if (request?.case === 'memberAttributes' && missing.delete(request.value.memberId))
      found.set(request.value.memberId, request.value.clientUrls)
  }
  return found
}
