/**
 * Proposals: the leader appends them, and other members forward them in a MsgProp. A MsgProp is
 * accepted or refused as a whole. A refusal is always sent back, so the sender can retry without
 * the risk of a duplicate.
 *
 * During a leadership transfer, proposals go to the target. A candidate holds them until it knows
 * whether it has won, and then writes them together with the first entry of its term.
 */

import type { RaftState } from './raft-state.ts'
import {
  NO_MEMBER,
  type EntryType,
  type MemberId,
  type MsgProp,
  type MsgPropRefused,
  type ProposedEntry,
} from './types.ts'

export type ProposeError =
  /** No leader is known, or this member is a candidate. */
  | 'no-leader'
  /** Too much payload waits to be committed. */
  | 'uncommitted-size'
  /** A membership change is not applied yet, or this term has committed nothing yet. */
  | 'pending-conf-change'
  /** The change has no data. In etcd's Raft it would leave a joint configuration. */
  | 'empty-conf-change'
  /** The leadership is being handed over. */
  | 'transferring'
  /** This member still leads, but was removed or is a learner now. */
  | 'removed'

/**
 * The leader returns `index`. Other members return the `forwardId` of the MsgProp, which is
 * appended by the leader, comes back in Ready.refusedProposals, or gets lost.
 */
export type ProposeResult =
  | { readonly ok: true; readonly index?: number; readonly forwardId?: number }
  | { readonly ok: false; readonly error: ProposeError }

/** The most MsgProps that may wait for the end of an election. */
const EARLY_PROPOSALS_MAX = 64

export function propose(raft: RaftState, type: EntryType, data: Uint8Array): ProposeResult {
  if (raft.role === 'leader' && raft.successor === NO_MEMBER) {
    const confChange = type === 'EntryConfChange' ? data : undefined
    const error = reasonToRefuse(raft, data.length, confChange)
    return error === undefined
      ? { ok: true, index: append(raft, type, data) }
      : { ok: false, error }
  }
  const to = proposalTarget(raft)
  if (to === NO_MEMBER) return { ok: false, error: 'no-leader' }
  return { ok: true, forwardId: forward(raft, to, { type, data }) }
}

/** Returns the member that proposals go to, as far as this one knows. */
export function proposalTarget({ leader, successor }: RaftState): MemberId {
  return successor === NO_MEMBER ? leader : successor
}

/** Checks `bytes` of entries, one of which may be a membership change. */
function reasonToRefuse(
  raft: RaftState,
  bytes: number,
  confChange: Uint8Array | undefined,
): ProposeError | undefined {
  if (!raft.promotable) return 'removed'
  if (raft.leadTransferee !== NO_MEMBER) return 'transferring'
  const waiting = raft.uncommittedBytes
  if (waiting > 0 && bytes > 0 && waiting + bytes > raft.config.maxUncommittedBytes) {
    return 'uncommitted-size'
  }
  return confChange === undefined ? undefined : reasonToRefuseConfChange(raft, confChange)
}

/**
 * Allows one unapplied membership change at a time, and none until this term's first entry is
 * applied (Ongaro, raft-dev, 2015).
 */
function reasonToRefuseConfChange(
  raft: RaftState,
  confChange: Uint8Array,
): ProposeError | undefined {
  if (raft.pendingConfIndex > raft.log.applied) return 'pending-conf-change'
  return confChange.length === 0 ? 'empty-conf-change' : undefined
}

/** Appends to the leader's log. The next Ready sends the entry to the followers. */
function append(raft: RaftState, type: EntryType, data: Uint8Array): number {
  const index = raft.log.append(raft.term, type, data)
  raft.uncommittedBytes += data.length
  if (type === 'EntryConfChange') raft.pendingConfIndex = index
  raft.appendsDue = true
  return index
}

/** All proposals of one turn travel in one message, as far as its size allows. */
function forward(raft: RaftState, to: MemberId, entry: ProposedEntry): number {
  const bytes = entry.data.length
  // A membership change may be refused when other proposals are not.
  const travelsAlone = entry.type === 'EntryConfChange'
  const { openProposal } = raft
  if (openProposal !== undefined && !travelsAlone) {
    if (openProposal.bytes + bytes <= raft.config.maxBytesPerMessage) {
      openProposal.entries.push(entry)
      openProposal.bytes += bytes
      return openProposal.forwardId
    }
  }
  const forwardId = raft.nextForwardId()
  const entries = [entry]
  raft.send({ type: 'MsgProp', from: raft.id, to, term: 0, forwardId, entries })
  raft.openProposal = travelsAlone ? undefined : { forwardId, entries, bytes }
  return forwardId
}

/** Handles a MsgProp on the leader. */
export function onProposal(raft: RaftState, message: MsgProp): void {
  const { entries } = message
  const bytes = entries.reduce((sum, { data }) => sum + data.length, 0)
  const confChange = entries.find(({ type }) => type === 'EntryConfChange')?.data
  const error = reasonToRefuse(raft, bytes, confChange)
  if (error !== undefined) {
    refuse(raft, message, error)
    return
  }
  for (const { type, data } of entries) append(raft, type, data)
  raft.awaitCommit(message.from, raft.log.lastIndex)
}

/** Holds a proposal from a member that expects this one to lead next. */
export function holdProposal(raft: RaftState, message: MsgProp): void {
  if (raft.earlyProposals.length < EARLY_PROPOSALS_MAX) raft.earlyProposals.push(message)
  else refuseProposal(raft, message)
}

/** Refuses the held proposals, because this member will not lead soon. */
export function refuseEarlyProposals(raft: RaftState): void {
  for (const message of raft.earlyProposals.splice(0)) refuseProposal(raft, message)
}

/** Never forwards again: two members that each think the other leads would loop forever. */
export function refuseProposal(raft: RaftState, message: MsgProp): void {
  refuse(raft, message, 'not leader')
}

export function refuse(raft: RaftState, { from, forwardId }: MsgProp, reason: string): void {
  raft.logger.debug('refused forwarded proposals', { from, reason })
  raft.send({ type: 'MsgPropRefused', from: raft.id, to: from, term: 0, forwardId })
}

export function onProposalRefused(raft: RaftState, message: MsgPropRefused): void {
  raft.refusedProposals.push(message.forwardId)
}
