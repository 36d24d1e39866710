/** Answers requests for votes and pre-votes. */

import { passTurn } from './lost-leader.ts'
import type { RaftState } from './raft-state.ts'
import { NO_MEMBER, type MsgVote } from './types.ts'

/** The voting rule (Raft §5.2, §5.4.1), the same in every role, and for learners too. */
export function onVoteRequest(raft: RaftState, message: MsgVote): void {
  const isPreVote = message.type === 'MsgPreVote'
  const free =
    raft.vote === message.from ||
    (raft.vote === NO_MEMBER && raft.leader === NO_MEMBER) ||
    (isPreVote && message.term > raft.term)
  const granted = free && raft.log.isUpToDate(message.index, message.logTerm)
  if (granted && !isPreVote) {
    raft.vote = message.from
    if (message.transfer) raft.successor = message.from
    raft.restartElectionTimer()
  }
  answerVote(raft, message, granted)
  if (isPreVote && free && !granted) passTurn(raft, message.from)
}

export function answerVote(raft: RaftState, message: MsgVote, granted: boolean): void {
  const { committed } = raft.log
  raft.send({
    type: message.type === 'MsgPreVote' ? 'MsgPreVoteResp' : 'MsgVoteResp',
    from: raft.id,
    to: message.from,
    // A granted pre-vote carries the requested term; a rejection carries this member's term.
    term: granted ? message.term : raft.term,
    reject: !granted,
    commit: granted ? 0 : committed,
    commitTerm: granted ? 0 : (raft.log.term(committed) ?? 0),
  })
}
