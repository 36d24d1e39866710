/** The follower: appends its leader's entries and forwards reads. */

import { assert } from '../base/assert.ts'
import { LOST_HISTORY } from '../base/damage.ts'
import { holdProposal, onProposalRefused, refuseProposal } from './proposals.ts'
import type { RaftLog } from './raft-log.ts'
import type { HandlerTable, RaftState } from './raft-state.ts'
import { onSnapshot } from './snapshots.ts'
import { onTimeoutNow } from './transfer.ts'
import { NO_MEMBER, type MsgApp, type MsgHeartbeat, type MsgReadIndexResp } from './types.ts'
import { onVoteRequest } from './votes.ts'

const LOST_ENTRIES =
  'this member lacks entries that it has acknowledged: if its disk has gone back in time, replace the member'

/** AppendEntries (Raft §5.3). */
export function onAppend(raft: RaftState, message: MsgApp): void {
  const { log } = raft
  if (raft.offer !== undefined) return
  assert(!contradictsCommitted(log, message), LOST_HISTORY)
  if (message.index < log.committed) {
    // All committed entries match; the leader may skip them.
    raft.accept(message.from, log.committed)
    return
  }
  const matched = log.maybeAppend(message.index, message.logTerm, message.entries)
  if (matched === undefined) {
    reject(raft, message)
    return
  }
  const commit = Math.min(message.commit, matched)
  // A bare commit index needs no response. If the last one was lost, the leader asks again.
  const isBareCommit =
    message.entries.length === 0 && commit > log.committed && matched === raft.acceptedIndex
  raft.commitTo(commit)
  if (!isBareCommit) raft.accept(message.from, matched)
}

/**
 * A leader has every committed entry (Raft §5.4), unless its voters have lost data. Logs that agree
 * on an entry agree before it too, so the last committed entry that the message covers is enough.
 */
function contradictsCommitted(log: RaftLog, { index, logTerm, entries }: MsgApp): boolean {
  if (index > log.committed) return false
  const last = Math.min(log.committed, index + entries.length)
  const term = entries[last - index - 1]?.term ?? logTerm
  const own = log.term(last)
  return own === undefined ? term > (log.term(log.committed) ?? term) : term !== own
}

/**
 * Fast back-up (Raft end of §5.3): the hint skips every entry of this log that cannot match, since
 * a match has a term of at most logTerm.
 *
 *   index   1 2 3 4 5 6
 *   leader  1 1 3 3 3 3     previous entry 6, term 3
 *   here    1 1 2 2 2       hint 5, term 2: the leader then knows that 2 is the last candidate
 */
function reject(raft: RaftState, message: MsgApp): void {
  const { log } = raft
  const from = Math.min(message.index, log.lastIndex)
  const rejectHint = log.findConflictByTerm(from, message.logTerm)
  raft.send({
    type: 'MsgAppResp',
    from: raft.id,
    to: message.from,
    term: raft.term,
    index: message.index,
    reject: true,
    rejectHint,
    logTerm: log.term(rejectHint) ?? 0,
  })
}

/** The commit index of a heartbeat is never beyond what the leader knows to match here. */
export function onHeartbeat(raft: RaftState, message: MsgHeartbeat): void {
  const { id, term, log } = raft
  const { from, round } = message
  if (message.commit > log.lastIndex) {
    raft.logger.error(LOST_ENTRIES, { from, commit: message.commit })
  } else if (raft.offer === undefined) {
    raft.commitTo(message.commit)
  }
  const installing = raft.offer !== undefined
  const commit = log.committed
  raft.send({ type: 'MsgHeartbeatResp', from: id, to: from, term, round, commit, installing })
}

export function forwardReads(raft: RaftState): void {
  if (!raft.forwardedReads.hasWaiting || raft.leader === NO_MEMBER) return
  const context = raft.forwardedReads.startAttempt(raft.ticks)
  raft.send({ type: 'MsgReadIndex', from: raft.id, to: raft.leader, term: 0, context })
}

function onReadIndexResp(raft: RaftState, message: MsgReadIndexResp): void {
  for (const context of raft.forwardedReads.takeAnswered(message.context)) {
    raft.readStates.push({ index: message.index, context })
  }
}

function ignore(): void {}

export const followerHandlers: HandlerTable = {
  MsgProp(raft, message) {
    // The leader forwards proposals only to the target of a leadership transfer.
    if (message.from === raft.leader) holdProposal(raft, message)
    else refuseProposal(raft, message)
  },
  MsgPropRefused: onProposalRefused,
  MsgApp(raft, message) {
    raft.heardLeader(message.from)
    onAppend(raft, message)
  },
  MsgHeartbeat(raft, message) {
    raft.heardLeader(message.from)
    onHeartbeat(raft, message)
  },
  MsgVote: onVoteRequest,
  MsgPreVote: onVoteRequest,
  MsgVoteResp: ignore,
  MsgPreVoteResp: ignore,
  MsgAppResp: ignore,
  MsgHeartbeatResp: ignore,
  MsgReadIndex: ignore,
  MsgReadIndexResp: onReadIndexResp,
  MsgTimeoutNow: onTimeoutNow,
  MsgSnap(raft, message) {
    raft.heardLeader(message.from)
    onSnapshot(raft, message)
  },
}
