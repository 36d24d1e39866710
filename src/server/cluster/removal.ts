/**
 * Stops a member that was removed from the cluster, once the others can do without it.
 *
 *     member ── applies its removal ──► leaving ── a majority has applied it too ──► released
 *        └─────────────────────────────────┴────── a peer refuses it as removed ───────┘
 *
 * A leaving member still answers requests for votes, also after a restart. Its answer tells a voter
 * that has crashed in the meantime that the removal is committed.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import type { MemberId } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'
import { inBackground } from '../job.ts'
import type { ChangeConfirmations } from './change-confirmations.ts'

export interface RemovalPorts {
  readonly memberId: MemberId
  readonly membership: Membership
  readonly confirmations: Pick<ChangeConfirmations, 'wait'>
  readonly clock: Clock
  readonly logger: Logger
  /**
   * Fails pending requests, which can no longer finish, so that the stop does not wait for them.
   */
  readonly endRequests: () => void
  /** Called once, when the member should stop. */
  readonly onRemoved: () => void
}

/** The time for its client and its successor to get their responses. Other clients wait as long. */
const DELAY_MS = 300

export class Removal {
  readonly #ports: RemovalPorts
  #hasAsked = false
  #releasedMs: number | undefined
  #isOver = false

  constructor(ports: RemovalPorts) {
    this.#ports = ports
  }

  get isLeaving(): boolean {
    const { membership, memberId } = this.#ports
    return this.#releasedMs === undefined && membership.isRemoved(memberId)
  }

  /** Records that the others know of the removal. */
  release(): void {
    this.#releasedMs ??= this.#ports.clock.nowMs()
  }

  /** Runs on every heartbeat, and after a membership change: an operator may stop a voter next. */
  tick(): void {
    const { memberId, clock, logger, endRequests, onRemoved } = this.#ports
    if (this.isLeaving && !this.#hasAsked) this.#askOthers()
    if (this.#isOver || this.#releasedMs === undefined) return
    if (clock.nowMs() - this.#releasedMs < DELAY_MS) return
    this.#isOver = true
    logger.warn('the member has been permanently removed from the cluster', {
      'local-member-id': memberId,
    })
    logger.warn('delete the data directory of this member: it cannot be used again')
    endRequests()
    onRemoved()
  }

  #askOthers(): void {
    const { membership, confirmations, logger } = this.#ports
    this.#hasAsked = true
    const voters = membership.voters.map(({ id }) => id)
    logger.info('this member was removed, and stops once a majority of the others knows it', {
      'remaining-voters': voters,
    })
    const asked = confirmations.wait(voters, Infinity).then((confirmation) => {
      if (confirmation === 'confirmed') this.release()
    })
    inBackground('the removal of this member', asked)
  }
}
