/** Elections (Raft §5.2, pre-vote from thesis §9.6), and the message handlers of candidates. */

import { holdProposal, onProposalRefused, refuseProposal } from './proposals.ts'
import type { HandlerTable, RaftState } from './raft-state.ts'
import { onSnapshot } from './snapshots.ts'
import { onAppend, onHeartbeat } from './step-follower.ts'
import { NO_MEMBER, type Message, type MsgVoteResp } from './types.ts'
import { onVoteRequest } from './votes.ts'

/**
 * Starts an election, unless this member leads, is not a voter, has a pending snapshot, or has a
 * committed membership change to apply. `transfer` means that the leader asked for it, which skips
 * the pre-vote, leader stickiness and the wait after a resignation.
 */
export function campaign(raft: RaftState, transfer: boolean): void {
  if (raft.role === 'leader') return
  if (!transfer && raft.ticks < raft.abstainsUntil) return
  const { log } = raft
  if (!raft.promotable || log.hasConfChange(log.applied + 1, log.committed)) {
    raft.logger.debug('not campaigning', { promotable: raft.promotable })
    return
  }
  const alone = raft.tracker.isOnlyVoter(raft.id)
  if (raft.config.preVote && !alone && !transfer) startPreVote(raft)
  else startVote(raft, transfer)
}

function startPreVote(raft: RaftState): void {
  raft.becomePreCandidate()
  // A pre-vote promises nothing, so this member's own counts without being written.
  raft.tracker.recordVote(raft.id, true)
  requestVotes(raft, 'MsgPreVote', raft.term + 1, false)
}

/** The candidate's own vote counts when it is durable: it is a message to itself. */
function startVote(raft: RaftState, transfer: boolean): void {
  raft.becomeCandidate()
  const { id, term } = raft
  const granted = { reject: false, commit: 0, commitTerm: 0 }
  raft.send({ type: 'MsgVoteResp', from: id, to: id, term, ...granted })
  requestVotes(raft, 'MsgVote', term, transfer)
}

function requestVotes(
  raft: RaftState,
  type: 'MsgVote' | 'MsgPreVote',
  term: number,
  transfer: boolean,
): void {
  const { id, log, tracker } = raft
  const index = log.lastIndex
  const logTerm = log.lastTerm
  tracker.eachPeer(id, (to) => {
    if (!tracker.isVoter(to)) return
    raft.send({ type, from: id, to, term, index, logTerm, transfer })
  })
}

/**
 * Takes the commit index from a rejection. If that commits a membership change, this election uses
 * an outdated configuration: the member steps down and the function returns true.
 */
function learnCommit(raft: RaftState, { commit, commitTerm }: MsgVoteResp): boolean {
  const { log } = raft
  if (commit <= log.committed || !log.matches(commit, commitTerm)) return false
  raft.commitTo(commit)
  if (!log.hasConfChange(log.applied + 1, log.committed)) return false
  raft.becomeFollower(raft.term, NO_MEMBER)
  return true
}

function onPreVoteResp(raft: RaftState, message: MsgVoteResp): void {
  if (!message.reject && message.term !== raft.term + 1) return
  if (learnCommit(raft, message)) return
  const result = raft.tracker.recordVote(message.from, !message.reject)
  if (result === 'won') startVote(raft, false)
  else if (result === 'lost') raft.becomeFollower(raft.term, NO_MEMBER)
}

function onVoteResp(raft: RaftState, message: MsgVoteResp): void {
  if (learnCommit(raft, message)) return
  const result = raft.tracker.recordVote(message.from, !message.reject)
  // Wait for our own vote to be durable: a leader that forgot its term could lead twice in it.
  if (result === 'won' && raft.tracker.hasVoted(raft.id)) raft.becomeLeader()
  else if (result === 'lost') raft.becomeFollower(raft.term, NO_MEMBER)
}

/** Somebody else won this term. */
function followLeader(raft: RaftState, message: Message): void {
  raft.becomeFollower(message.term, message.from)
}

function ignore(): void {}

const commonHandlers: HandlerTable = {
  MsgProp: refuseProposal,
  MsgPropRefused: onProposalRefused,
  MsgApp(raft, message) {
    followLeader(raft, message)
    onAppend(raft, message)
  },
  MsgHeartbeat(raft, message) {
    followLeader(raft, message)
    onHeartbeat(raft, message)
  },
  MsgVote: onVoteRequest,
  MsgPreVote: onVoteRequest,
  MsgVoteResp: ignore,
  MsgPreVoteResp: ignore,
  MsgAppResp: ignore,
  MsgHeartbeatResp: ignore,
  MsgReadIndex: ignore,
  MsgReadIndexResp: ignore,
  MsgTimeoutNow: ignore,
  MsgSnap(raft, message) {
    followLeader(raft, message)
    onSnapshot(raft, message)
  },
}

export const candidateHandlers: HandlerTable = {
  ...commonHandlers,
  MsgProp: holdProposal,
  MsgVoteResp: onVoteResp,
}

export const preCandidateHandlers: HandlerTable = {
  ...commonHandlers,
  MsgPreVoteResp: onPreVoteResp,
}
