/**
 * Drops the entries that every member has from the log in memory. Checkpoints bound the log while a
 * member is behind, and on disk. A follower asks the leader, because it may lead next.
 */

import type { Clock } from '../../base/ports.ts'
import { NO_MEMBER } from '../../raft/types.ts'
import type { RaftNode } from '../consensus/raft-node.ts'
import { inBackground } from '../job.ts'
import type { MemberReports } from './member-reports.ts'

export interface LogTrimmerPorts {
  readonly raftNode: Pick<RaftNode, 'leader' | 'appliedLogBytes' | 'trimLog'>
  readonly reports: Pick<MemberReports, 'of'>
  readonly clock: Clock
}

const INTERVAL_MS = 250
/** A shorter log stays, so that a new member of a small cluster needs no snapshot. */
const KEPT_BYTES = 1024 * 1024

export class LogTrimmer {
  readonly #ports: LogTrimmerPorts
  readonly #keptBytes: number
  /** Infinity while a question to the leader is open. */
  #nextMs = 0

  constructor(ports: LogTrimmerPorts, checkpointBytes: number) {
    this.#ports = ports
    this.#keptBytes = Math.min(KEPT_BYTES, checkpointBytes / 2)
  }

  tick(): void {
    const { raftNode, clock } = this.#ports
    if (raftNode.appliedLogBytes < this.#keptBytes || raftNode.leader === NO_MEMBER) return
    if (clock.nowMs() >= this.#nextMs) inBackground('trimming the log', this.#trim())
  }

  async #trim(): Promise<void> {
    const { raftNode, reports, clock } = this.#ports
    this.#nextMs = Infinity
    const { progress = [], commitIndex = 0 } = (await reports.of(raftNode.leader)) ?? {}
    this.#nextMs = clock.nowMs() + INTERVAL_MS
    // Only a leader reports progress.
    if (progress.length === 0) return
    raftNode.trimLog(Math.min(commitIndex, ...progress.map(({ match }) => match)))
  }
}
