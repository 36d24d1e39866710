/**
 * Moves the leadership away from a member whose disk holds up the cluster: it is behind with its
 * writes, or does not deliver a follower's snapshot or entries. Every member writes the same, so a
 * follower that has all entries and little to write has a better disk. Without such a follower the
 * leader stays, and so the leadership does not circle among slow disks.
 */

import type { Logger } from '../../base/ports.ts'
import type { MemberId } from '../../raft/types.ts'
import type { RaftNode } from '../consensus/raft-node.ts'
import type { StateBacklog } from '../consensus/state-backlog.ts'
import { inBackground } from '../job.ts'
import type { PeerCalls } from './peer-calls.ts'

/** In election timeouts. A transfer that fails holds up writes for one of them. */
const TRANSFER_INTERVAL = 10
/** In election timeouts. A snapshot first writes the whole backlog, which may take five. */
const READ_PATIENCE = 15

export interface DiskHandoverPorts {
  readonly raftNode: RaftNode
  readonly backlog: Pick<StateBacklog, 'isBehind'>
  readonly snapshotDiskWaitMs: () => number
  readonly calls: Pick<PeerCalls, 'intake'>
  readonly logger: Logger
  readonly electionTimeoutMs: number
}

export class DiskHandover {
  readonly #ports: DiskHandoverPorts
  /** The time until the next search for a successor. */
  #waitMs = 0

  constructor(ports: DiskHandoverPorts) {
    this.#ports = ports
  }

  /** `afterMs` is the planned time since the previous tick. */
  tick(afterMs: number): void {
    const { raftNode, electionTimeoutMs } = this.#ports
    this.#waitMs -= afterMs
    if (this.#waitMs > 0 || !this.#isDue) return
    this.#waitMs = electionTimeoutMs
    const { progress, commit } = raftNode.status()
    for (const [id, { isLearner, match }] of progress) {
      if (id === raftNode.memberId || isLearner || match < commit) continue
      inBackground('the search for a successor', this.#offer(id))
    }
  }

  get #isDue(): boolean {
    const { raftNode, backlog, snapshotDiskWaitMs, electionTimeoutMs } = this.#ports
    const waitMs = Math.max(snapshotDiskWaitMs(), raftNode.logReadWaitMs)
    const holdsUpFollower = waitMs >= READ_PATIENCE * electionTimeoutMs
    return (backlog.isBehind || holdsUpFollower) && raftNode.isLeader && !raftNode.isHandingOver
  }

  async #offer(id: MemberId): Promise<void> {
    const { raftNode, calls, logger, electionTimeoutMs } = this.#ports
    const intake = await calls.intake(id, electionTimeoutMs)
    // An older member cannot tell, but it never hands back either.
    const isBetter = intake === 'unknown' || intake?.isAtEase === true
    if (!isBetter || !this.#isDue) return
    this.#waitMs = TRANSFER_INTERVAL * electionTimeoutMs
    const fields = { 'transferee-member-id': id, reason: 'its disk cannot keep up' }
    logger.info('leadership transfer starting', fields)
    raftNode.transferLeadership(id)
  }
}
