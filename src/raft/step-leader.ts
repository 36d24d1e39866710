/**
 * A leader: replicates its log (Raft §5.3), commits what a majority holds durably
 * (§5.4.2), and confirms reads (thesis §6.4).
 */

import { fetchEntries } from './fetches.ts'
import type { ReplicationProgress } from './progress.ts'
import { onProposal, onProposalRefused } from './proposals.ts'
import type { HandlerTable, RaftState } from './raft-state.ts'
import { entryBytes } from './raft-log.ts'
import { endSnapshot, checkSnapshotProgress, startSnapshot } from './snapshots.ts'
import { maybeHandOver } from './transfer.ts'
import {
  NO_MEMBER,
  type Entry,
  type MemberId,
  type Message,
  type MsgAppResp,
  type MsgHeartbeatResp,
  type MsgReadIndex,
} from './types.ts'
import { onVoteRequest } from './votes.ts'

/**
 * Commits the entries that a majority holds, but only if the last of them is from this term (Raft
 * §5.4.2, figure 8):
 *
 *   index           1 2 3
 *   leader, term 4  1 2 4     Entry 2 is on a majority, but C could still win with the votes
 *   B               1 2       of B and itself, and overwrite it. Once B also has entry 3,
 *   C               1 3       C cannot win, and entries 2 and 3 are committed.
 */
export function maybeCommit(raft: RaftState): void {
  const index = raft.tracker.committedIndex()
  const from = raft.log.committed + 1
  if (index < from || raft.log.term(index) !== raft.term) return
  raft.commitTo(index)
  raft.appendsDue = true
  // Send the commit before the change takes effect here. A removed member gets no messages later,
  // and if this leader crashed without telling anyone, the others might need its vote.
  if (raft.log.hasConfChange(from, index)) {
    raft.tracker.eachPeer(raft.id, (id) => raft.awaitCommit(id, index))
  }
}

/**
 * Sends each follower its missing entries, up to its window. With `mayDelayCommit`, sends no bare
 * commit index unless the follower waits for it.
 */
export function broadcastAppend(raft: RaftState, mayDelayCommit: boolean): void {
  if (!raft.appendsDue) return
  raft.appendsDue = false
  raft.hasDelayedCommit = false
  raft.tracker.eachPeer(raft.id, (id, progress) => {
    const probes = progress.state === 'StateProbe' && progress.match < raft.log.lastIndex
    const canSendCommit = progress.canBumpCommit(raft.log.committed)
    const sendsCommit = canSendCommit && (!mayDelayCommit || progress.awaitsCommit)
    if (!maybeSendAppend(raft, id, progress, probes || sendsCommit)) {
      if (canSendCommit && !progress.paused) raft.hasDelayedCommit = true
      return
    }
    while (progress.next <= raft.log.lastIndex && maybeSendAppend(raft, id, progress, false)) {
      // The rest of a long log follows in further messages.
    }
  })
}

/** Sends one MsgApp, an empty one only if `sendIfEmpty`. Returns whether it did. */
function maybeSendAppend(
  raft: RaftState,
  to: MemberId,
  progress: ReplicationProgress,
  sendIfEmpty: boolean,
): boolean {
  if (progress.paused) return false
  const { log } = raft
  const index = progress.next - 1
  const logTerm = log.term(index)
  if (logTerm === undefined) {
    startSnapshot(raft, to, progress)
    return false
  }
  const entries = nextEntries(raft, to, progress)
  // An empty message at index 0 would learn nothing.
  if (entries.length === 0 && (!sendIfEmpty || index === 0)) return false
  const commit = log.committed
  raft.send({ type: 'MsgApp', from: raft.id, to, term: raft.term, index, logTerm, entries, commit })
  progress.sent(entries.length, sizeOf(entries), commit)
  return true
}

function sizeOf(entries: readonly Entry[]): number {
  let bytes = 0
  for (const entry of entries) bytes += entryBytes(entry)
  return bytes
}

/** Returns no entries if the window has no room for the next one, or if it must be read first. */
function nextEntries(raft: RaftState, to: MemberId, progress: ReplicationProgress): Entry[] {
  const { log, config } = raft
  const { next, inflights } = progress
  if (next > log.lastIndex || (progress.state === 'StateReplicate' && inflights.full)) return []
  const maxBytes = Math.min(config.maxBytesPerMessage, inflights.room)
  const entries =
    next > log.evicted
      ? log.slice(next, log.lastIndex, maxBytes)
      : fetchEntries(raft, to, progress, maxBytes)
  return sizeOf(entries) > inflights.room ? [] : entries
}

function onAppendResp(raft: RaftState, message: MsgAppResp): void {
  const progress = raft.tracker.progress(message.from)
  if (progress === undefined) return
  progress.recentActive = true
  if (message.reject) onRejected(raft, progress, message)
  else onAccepted(raft, progress, message)
  maybeHandOver(raft, message.from)
}

/** Searches this log too, since the hint's term may be lower than the terms here. */
function onRejected(raft: RaftState, progress: ReplicationProgress, message: MsgAppResp): void {
  const hint = raft.log.findConflictByTerm(message.rejectHint, message.logTerm)
  if (progress.maybeDecrease(message.index, hint)) raft.appendsDue = true
}

function onAccepted(raft: RaftState, progress: ReplicationProgress, message: MsgAppResp): void {
  if (message.index > raft.log.lastIndex) {
    raft.logger.error('ignored a response for an index beyond the log', { from: message.from })
    return
  }
  // Index 0 acknowledges no entry: it responds to a message of an earlier term.
  if (message.index === 0) return
  const found = progress.state === 'StateProbe' && progress.match === message.index
  if (!progress.maybeUpdate(message.index) && !found) return
  if (progress.state === 'StateProbe') progress.becomeReplicate()
  else if (progress.state === 'StateReplicate') progress.inflights.freeTo(message.index)
  else endSnapshot(raft, progress)
  raft.appendsDue = true
  maybeCommit(raft)
}

/** A heartbeat's commit index never exceeds the follower's match. */
export function broadcastHeartbeat(raft: RaftState): void {
  const { id, term } = raft
  const round = raft.readOnly.newestRound
  raft.tracker.eachPeer(id, (to, progress) => {
    const commit = Math.min(progress.match, raft.log.committed)
    raft.send({ type: 'MsgHeartbeat', from: id, to, term, commit, round })
  })
}

/**
 * The follower is alive, so another probe may go out, or an empty MsgApp if its window is full. If
 * everything in the window was lost, the rejection restarts the probing.
 */
function onHeartbeatResp(raft: RaftState, message: MsgHeartbeatResp): void {
  const progress = raft.tracker.progress(message.from)
  if (progress === undefined) return
  progress.recentActive = true
  progress.installing = message.installing
  if (progress.state === 'StateSnapshot') checkSnapshotProgress(raft, progress, message)
  progress.resume()
  if (progress.match < raft.log.lastIndex || progress.state === 'StateProbe') {
    maybeSendAppend(raft, message.from, progress, true)
  }
  if (message.round > progress.ackedRound && message.round <= raft.readOnly.newestRound) {
    progress.ackedRound = message.round
    completeReads(raft)
  }
  progress.ackedCommit = Math.max(progress.ackedCommit, message.commit)
  if (!raft.promotable) maybeStepDown(raft)
}

/**
 * A removed leader keeps leading, without a vote and without new proposals, until a majority of the
 * others knows that its whole log is committed (thesis §4.2.2). If it stepped down earlier, they
 * would still need its vote, but it would reject their shorter logs and could not campaign itself.
 */
function maybeStepDown(raft: RaftState): void {
  const { tracker, log, term } = raft
  if (tracker.knownCommitIndex() < log.lastIndex) return
  raft.logger.info('stepped down: this member was removed', { term })
  const successor = tracker.members.find((id) => {
    const progress = tracker.progress(id)
    if (!tracker.isVoter(id) || progress?.match !== log.lastIndex) return false
    return progress.ackedCommit >= log.lastIndex
  })
  // Saves the others an election timeout.
  if (successor !== undefined) {
    raft.send({ type: 'MsgTimeoutNow', from: raft.id, to: successor, term })
  }
  raft.becomeFollower(term, NO_MEMBER)
}

/**
 * Handles a follower's read. It needs no round if the two members are a majority: the follower
 * drops a response from an earlier term, so accepting it confirms this leader as a heartbeat would.
 */
function onReadIndex(raft: RaftState, { from, context }: MsgReadIndex): void {
  if (from === NO_MEMBER || from === raft.id) return
  if (raft.committedInTerm && raft.tracker.isMajority(raft.id, from)) {
    answerRead(raft, from, raft.log.committed, context)
  } else raft.readOnly.add({ from, context })
}

/**
 * Starts a round for the reads that wait, unless nothing of this term is committed yet: until
 * then the commit index may be behind what the last leader acknowledged.
 */
export function startReads(raft: RaftState): void {
  if (!raft.readOnly.hasWaiting || !raft.committedInTerm) return
  raft.readOnly.startRound(raft.log.committed)
  broadcastHeartbeat(raft)
  completeReads(raft)
}

/** Answers the rounds that a majority has confirmed. */
export function completeReads(raft: RaftState): void {
  if (!raft.readOnly.hasRounds) return
  const confirmed = raft.tracker.confirmedRound(raft.id, raft.readOnly.newestRound)
  for (const { index, requests } of raft.readOnly.takeConfirmed(confirmed)) {
    for (const { from, context } of requests) {
      if (from === raft.id) raft.readStates.push({ index, context })
      else answerRead(raft, from, index, context)
    }
  }
}

/** A follower that reads at `index` waits until it knows that index to be committed. */
function answerRead(raft: RaftState, to: MemberId, index: number, context: string): void {
  const { id, term } = raft
  raft.awaitCommit(to, index)
  raft.send({ type: 'MsgReadIndexResp', from: id, to, term, index, context })
}

/** A term has one leader, so a second one cannot belong to this cluster. */
function onOtherLeader(raft: RaftState, message: Message): void {
  raft.logger.error('ignored another leader of the same term', { from: message.from })
}

function ignore(): void {}

export const leaderHandlers: HandlerTable = {
  MsgProp: onProposal,
  MsgPropRefused: onProposalRefused,
  MsgApp: onOtherLeader,
  MsgHeartbeat: onOtherLeader,
  MsgAppResp: onAppendResp,
  MsgHeartbeatResp: onHeartbeatResp,
  MsgReadIndex: onReadIndex,
  MsgReadIndexResp: ignore,
  MsgTimeoutNow: onOtherLeader,
  MsgSnap: onOtherLeader,
  MsgVote: onVoteRequest,
  MsgPreVote: onVoteRequest,
  MsgVoteResp: ignore,
  MsgPreVoteResp: ignore,
}
