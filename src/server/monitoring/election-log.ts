/** The most recent elections that this member saw, with their likely reasons. */

import type { Clock } from '../../base/ports.ts'
import { NO_MEMBER, type MemberId } from '../../raft/types.ts'

const ELECTIONS_MAX = 20

/**
 * - started: the first leader that this member saw.
 * - unreachable: the previous leader could not be reached.
 * - resigned: this member was leader, and transferred leadership or lost its majority.
 * - replaced: the previous leader was reachable; it transferred leadership or was too slow.
 */
export type ElectionReason = 'started' | 'unreachable' | 'resigned' | 'replaced'

export interface Election {
  /** Milliseconds since 1970. */
  readonly time: number
  readonly term: number
  readonly leader: MemberId
  readonly reason: ElectionReason
  /** How long there was no known leader before this election. */
  readonly withoutMs: number
}

export interface ElectionLogPorts {
  readonly clock: Clock
  readonly wallMs: () => number
  readonly memberId: MemberId
  readonly isReachable: (id: MemberId) => boolean
}

export class ElectionLog {
  readonly #ports: ElectionLogPorts
  readonly #elections: Election[] = []
  #lostMs: number | undefined
  #reason: ElectionReason = 'started'

  constructor(ports: ElectionLogPorts) {
    this.#ports = ports
  }

  /** Newest first. */
  get last(): readonly Election[] {
    return this.#elections.toReversed()
  }

  /** Called when the leader changes or is lost. */
  onLeader(leader: MemberId, term: number): void {
    const { clock, wallMs } = this.#ports
    const before = this.#elections.at(-1)?.leader
    if (before !== undefined && this.#lostMs === undefined) this.#reason = this.#reasonFor(before)
    if (leader === NO_MEMBER) {
      this.#lostMs ??= clock.nowMs()
      return
    }
    const withoutMs = this.#lostMs === undefined ? 0 : clock.nowMs() - this.#lostMs
    this.#lostMs = undefined
    // A term has one leader, so finding it again after a silence is no election.
    if (term === this.#elections.at(-1)?.term) return
    this.#elections.push({ time: wallMs(), term, leader, reason: this.#reason, withoutMs })
    if (this.#elections.length > ELECTIONS_MAX) this.#elections.shift()
  }

  #reasonFor(before: MemberId): ElectionReason {
    const { memberId, isReachable } = this.#ports
    if (before === memberId) return 'resigned'
    return isReachable(before) ? 'replaced' : 'unreachable'
  }
}
