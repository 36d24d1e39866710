/**
 * Leadership transfer (thesis §3.10). The leader stops appending proposals, catches the target up
 * and tells it to campaign. From then on it forwards proposals to the target, whose new term ends
 * its own. If that does not happen within an election timeout, the leader resumes.
 */

import type { RaftState } from './raft-state.ts'
import { NO_MEMBER, type MemberId, type MsgTimeoutNow } from './types.ts'

export type TransferResult =
  | { readonly ok: true }
  | { readonly ok: false; readonly error: 'not-leader' | 'not-voter' | 'self' }

/**
 * A new target replaces the previous one; repeating a target does not restart the timeout. With
 * `orAnyVoter`, the first voter that has the whole log replaces `to`.
 */
export function startTransfer(raft: RaftState, to: MemberId, orAnyVoter: boolean): TransferResult {
  if (raft.role !== 'leader') return { ok: false, error: 'not-leader' }
  if (to === raft.id) return { ok: false, error: 'self' }
  if (!raft.tracker.isVoter(to)) return { ok: false, error: 'not-voter' }
  if (raft.leadTransferee === to) {
    raft.transferToAnyVoter &&= orAnyVoter
    return { ok: true }
  }
  raft.leadTransferee = to
  raft.successor = NO_MEMBER
  raft.transferToAnyVoter = orAnyVoter
  raft.transferTicks = 0
  raft.appendsDue = true
  maybeHandOver(raft, to)
  raft.logger.info('transferring leadership', { to, term: raft.term })
  return { ok: true }
}

/**
 * Tells a member that has just responded to campaign, if it is the target and has the whole log.
 */
export function maybeHandOver(raft: RaftState, from: MemberId): void {
  if (raft.leadTransferee === NO_MEMBER) return
  if (from !== raft.leadTransferee && !(raft.transferToAnyVoter && raft.tracker.isVoter(from)))
    return
  if (raft.tracker.progress(from)?.match !== raft.log.lastIndex) return
  raft.leadTransferee = from
  raft.successor = from
  // Two targets would split the votes.
  raft.transferToAnyVoter = false
  raft.send({ type: 'MsgTimeoutNow', from: raft.id, to: from, term: raft.term })
}

export function tickTransfer(raft: RaftState): void {
  if (raft.leadTransferee === NO_MEMBER) return
  raft.transferTicks++
  if (raft.transferTicks >= raft.config.electionTicks) abortTransfer(raft, 'timed out')
}

export function abortTransfer(raft: RaftState, reason: string): void {
  raft.logger.warn('leadership transfer aborted', { to: raft.leadTransferee, reason })
  raft.leadTransferee = NO_MEMBER
  raft.successor = NO_MEMBER
}

/** Handles MsgTimeoutNow on the target. Only the leader of this term may send it. */
export function onTimeoutNow(raft: RaftState, message: MsgTimeoutNow): void {
  if (raft.leader !== NO_MEMBER && raft.leader !== message.from) return
  const { log } = raft
  // It may be about to apply the very change that made the leader hand over.
  if (log.hasConfChange(log.applied + 1, log.committed)) raft.campaignDue = true
  else raft.campaign(true)
}

/** Starts a deferred transfer election once the membership change is applied. */
export function maybeTakeOver(raft: RaftState): void {
  const { log } = raft
  if (!raft.campaignDue || log.hasConfChange(log.applied + 1, log.committed)) return
  raft.campaignDue = false
  raft.campaign(true)
}
