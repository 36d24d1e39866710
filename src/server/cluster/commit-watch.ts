/**
 * Notices a leader whose heartbeats arrive but whose entries do not, as when the network drops its
 * large packets.
 *
 * Another leader would not help followers that are still receiving or writing entries. So while the
 * commit index stands still, the leader asks them, and waits as long as a majority is at work.
 */

import { assert } from '../../base/assert.ts'
import { majority } from '../../raft/quorum.ts'
import type { MemberId } from '../../raft/types.ts'
import type { RaftNode } from '../consensus/raft-node.ts'
import { inBackground } from '../job.ts'
import type { PeerCalls } from './peer-calls.ts'

/** In election timeouts: the time without a commit, and without a majority at work. */
const STUCK_AFTER = 3
/** In election timeouts: the time without a commit that is unhealthy, whatever its cause. */
const UNHEALTHY_AFTER = 30

export interface CommitWatchPorts {
  readonly raftNode: RaftNode
  readonly calls: Pick<PeerCalls, 'ping'>
  readonly electionTimeoutMs: number
}

/** A time in which the leader has entries to commit, and its commit index stays the same. */
interface Wait {
  readonly term: number
  readonly commit: number
  /** Sums up the planned intervals of ticks, so that a pause of the process does not count. */
  elapsedMs: number
  askedMs: number
  /** When a majority was last seen at work. */
  workedMs: number
  /** Each voter's match when it was last asked. */
  readonly matches: Map<MemberId, number>
}

export class CommitWatch {
  readonly #ports: CommitWatchPorts
  #wait: Wait | undefined

  constructor(ports: CommitWatchPorts) {
    this.#ports = ports
  }

  /** Whether this member leads, commits nothing, and no majority is at work on its entries. */
  get isStuck(): boolean {
    const wait = this.#wait
    if (wait === undefined) return false
    return wait.elapsedMs - wait.workedMs >= STUCK_AFTER * this.#ports.electionTimeoutMs
  }

  /** Whether this member leads and has been unable to commit for too long. */
  get isStalled(): boolean {
    const elapsedMs = this.#wait?.elapsedMs ?? 0
    return this.isStuck || elapsedMs >= UNHEALTHY_AFTER * this.#ports.electionTimeoutMs
  }

  /** `afterMs` is the planned time since the previous tick. */
  tick(afterMs: number): void {
    const { raftNode, electionTimeoutMs } = this.#ports
    const { isLeader, term, committedIndex: commit, lastIndex } = raftNode
    const wait = this.#wait
    assert(wait === undefined || wait.commit <= commit, 'the commit index never goes back')
    if (!isLeader || commit === lastIndex) {
      this.#wait = undefined
    } else if (wait?.term !== term || wait.commit !== commit) {
      this.#wait = { term, commit, elapsedMs: 0, askedMs: 0, workedMs: 0, matches: new Map() }
    } else {
      wait.elapsedMs += afterMs
      if (wait.elapsedMs - wait.askedMs >= electionTimeoutMs / 2) this.#ask(wait)
    }
  }

  #ask(wait: Wait): void {
    const { raftNode, calls, electionTimeoutMs } = this.#ports
    const { voters, progress, lastIndex } = raftNode.status()
    wait.askedMs = wait.elapsedMs
    let working = 0
    const onWorking = (): void => {
      if (++working === majority(voters.length)) wait.workedMs = wait.elapsedMs
    }
    for (const [id, { isLearner, match, state }] of progress) {
      if (isLearner) continue
      const hasAdvanced = match > (wait.matches.get(id) ?? match)
      wait.matches.set(id, match)
      if (id === raftNode.memberId || match === lastIndex || hasAdvanced) onWorking()
      else if (state === 'StateSnapshot') onWorking()
      else {
        const asked = calls.ping(id, STUCK_AFTER * electionTimeoutMs).then((ping) => {
          if (ping?.intake?.isBusy === true) onWorking()
        })
        inBackground('the check of a follower', asked)
      }
    }
  }
}
