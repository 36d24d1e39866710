/**
 * Fast failover. When the leader's connections are reset and nothing listens on its port, its
 * process has exited, and followers need not wait for an election timeout:
 *
 *     every member        answers pre-votes as if it had no leader
 *     first voter by id   starts a pre-vote at once
 *     each later voter    starts one tick after the previous one, or as soon as it knows that
 *                         the previous one has a shorter log
 *
 * The evidence may be wrong, late, or known to only one member. It changes when a member campaigns,
 * never the votes needed to win. It cannot depose a working leader either, because members that
 * still hear the leader ignore the pre-votes. So this is off when pre-vote is off.
 *
 * Rejected: skipping the pre-vote, or passing the evidence on in messages. Either would let one
 * mistaken member end the term of a healthy leader.
 */

import type { RaftState } from './raft-state.ts'
import { NO_MEMBER, type MemberId } from './types.ts'

export function forgetLeader(raft: RaftState, id: MemberId): void {
  if (!raft.config.preVote || raft.role !== 'follower' || raft.leader !== id) return
  raft.logger.info('leader process exited', { leader: id, term: raft.term })
  raft.leader = NO_MEMBER
  raft.ticksToCampaign = turnOf(raft, id) + 1
  if (!answerIgnoredPreVote(raft)) campaignIfDue(raft)
}

/**
 * Answers a pre-vote that arrived while this member still heard its leader. Returns whether there
 * was one.
 */
export function answerIgnoredPreVote(raft: RaftState): boolean {
  const message = raft.unansweredPreVote
  raft.unansweredPreVote = undefined
  if (message !== undefined) raft.step(message)
  return message !== undefined
}

/** The member that asked for a pre-vote has a shorter log and cannot win. */
export function passTurn(raft: RaftState, asker: MemberId): void {
  if (raft.ticksToCampaign === Infinity) return
  if (asker < raft.id) raft.ticksToCampaign--
  campaignIfDue(raft)
}

function campaignIfDue(raft: RaftState): void {
  if (raft.ticksToCampaign <= 1) raft.campaign(false)
}

/** Counts the voters that campaign before this one. Taking turns avoids split votes. */
function turnOf({ id, tracker }: RaftState, leader: MemberId): number {
  return tracker.members.filter((one) => one < id && one !== leader && tracker.isVoter(one)).length
}
