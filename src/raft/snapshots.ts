/**
 * Catches up a member whose next entry is compacted (Raft §7).
 *
 *   leader                                 follower
 *   StateSnapshot, listed in snapshotsToSend
 *       ---- the state, sent separately ---->  received and verified
 *   reportSnapshot(ok)                     step(MsgSnap): an offer; the log is frozen
 *                                          Ready.snapshot, once no write is in progress
 *                                          ... the caller installs the state ...
 *                                          snapshotInstalled(): the log restarts
 *       <---- MsgAppResp(index) ----------
 *   StateReplicate
 *
 * Any step may get lost. The follower's heartbeat responses carry its commit index, and the leader
 * starts over if they show no progress in time.
 *
 * Invariant: between the offer and snapshotInstalled(), the follower appends nothing, commits
 * nothing and starts no election. So it still needs the snapshot when it installs it.
 */

import { assert } from '../base/assert.ts'
import { membersOf } from './conf-change.ts'
import type { ReplicationProgress } from './progress.ts'
import type { RaftState } from './raft-state.ts'
import { NO_MEMBER, type MemberId, type MsgHeartbeatResp, type MsgSnap } from './types.ts'

/** Election timeouts that the leader waits for news of an installation before it starts over. */
const INSTALL_TIMEOUTS = 5

/** Starts a snapshot for a member that needs compacted entries, unless it is inactive or busy. */
export function startSnapshot(raft: RaftState, to: MemberId, progress: ReplicationProgress): void {
  if (!progress.recentActive || progress.installing) {
    progress.pause()
    return
  }
  raft.logger.info('follower needs compacted entries', { id: to, next: progress.next })
  progress.becomeSnapshot(raft.log.snapshotIndex)
  if (!raft.snapshotsToSend.includes(to)) raft.snapshotsToSend.push(to)
}

export function reportSnapshot(raft: RaftState, id: MemberId, ok: boolean): void {
  const progress = raft.role === 'leader' ? raft.tracker.progress(id) : undefined
  if (progress?.state !== 'StateSnapshot') return
  if (ok && !progress.snapshotAnswered) {
    progress.snapshotSentTick = raft.ticks
    return
  }
  progress.becomeProbe()
  // After a failure, the next heartbeat response starts another attempt.
  if (ok) raft.appendsDue = true
  else progress.pause()
}

/** Leaves StateSnapshot, if possible, after the member's log has grown. */
export function endSnapshot(raft: RaftState, progress: ReplicationProgress): void {
  if (progress.match + 1 >= raft.log.firstIndex) progress.becomeReplicate()
  // The entries after the snapshot were compacted in the meantime, so it needs another one.
  else if (progress.snapshotAnswered && progress.snapshotSentTick !== undefined)
    progress.becomeProbe()
}

/** Uses a heartbeat response to detect that the response to the snapshot was lost. */
export function checkSnapshotProgress(
  raft: RaftState,
  progress: ReplicationProgress,
  message: MsgHeartbeatResp,
): void {
  const { log } = raft
  const { commit } = message
  if (commit + 1 >= log.firstIndex && commit <= log.lastIndex) {
    // Its committed entries may not be on its disk yet, so probe instead of counting them.
    progress.probeFrom(commit)
    return
  }
  const sentTick = progress.snapshotSentTick
  if (sentTick === undefined) return
  if (message.installing) {
    progress.snapshotSentTick = raft.ticks
    return
  }
  if (raft.ticks - sentTick >= INSTALL_TIMEOUTS * raft.config.electionTicks) progress.becomeProbe()
}

/** Decides on a follower whether to install a snapshot that has arrived. */
export function onSnapshot(raft: RaftState, message: MsgSnap): void {
  const { log } = raft
  const { snapshot } = message
  const { index, term } = snapshot
  if (raft.offer !== undefined) {
    raft.logger.warn('ignored a snapshot: another is being installed', { index })
  } else if (index <= log.committed) {
    raft.accept(message.from, log.committed)
  } else if (log.matches(index, term)) {
    raft.commitTo(index)
    raft.accept(message.from, index)
  } else if (!membersOf(snapshot.confState).includes(raft.id)) {
    raft.logger.warn('ignored a snapshot without this member', { index })
  } else {
    raft.logger.info('accepted snapshot', { index, term, from: message.from })
    raft.offer = { snapshot, handedOut: false }
  }
}

/** Continues after the snapshot is durably installed. */
export function finishSnapshot(raft: RaftState): void {
  const { offer } = raft
  assert(offer?.handedOut === true, 'no snapshot is being installed')
  const { index, term, confState } = offer.snapshot
  raft.offer = undefined
  raft.log.restore(index, term)
  raft.tracker.restore(confState, index + 1)
  if (raft.leader !== NO_MEMBER) raft.accept(raft.leader, index)
}
