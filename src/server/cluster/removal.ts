/**
 * Stops a member that was removed from the cluster. It learns of that from its log or from a peer,
 * and keeps running briefly so that its client, and its successor if it leads, get the news.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import type { Membership } from '../apply/membership.ts'
import type { RaftNode } from '../consensus/raft-node.ts'

export interface RemovalPorts {
  readonly membership: Membership
  readonly raftNode: RaftNode
  readonly clock: Clock
  readonly logger: Logger
  readonly electionTimeoutMs: number
  /** Called once, when the member should stop. */
  readonly onRemoved: () => void
}

/** As in etcd. */
const DELAY_MS = 1000
/** How many election timeouts a removed leader waits for the others to learn of its removal. */
const LEADER_PATIENCE = 5

export class Removal {
  readonly #ports: RemovalPorts
  #notedMs: number | undefined
  #isOver = false

  constructor(ports: RemovalPorts) {
    this.#ports = ports
  }

  /** Records that this member was removed. */
  note(): void {
    this.#notedMs ??= this.#ports.clock.nowMs()
  }

  /** Runs on every heartbeat. */
  tick(): void {
    const { membership, raftNode, clock, logger, electionTimeoutMs, onRemoved } = this.#ports
    const { memberId } = raftNode
    if (this.#isOver) return
    if (membership.isRemoved(memberId)) this.note()
    if (this.#notedMs === undefined) return
    const sinceMs = clock.nowMs() - this.#notedMs
    const isNeeded = raftNode.isLeader && sinceMs < LEADER_PATIENCE * electionTimeoutMs
    if (sinceMs < DELAY_MS || isNeeded) return
    this.#isOver = true
    logger.warn('the member has been permanently removed from the cluster', {
      'local-member-id': memberId,
    })
    logger.warn('delete the data directory of this member: it cannot be used again')
    onRemoved()
  }
}
