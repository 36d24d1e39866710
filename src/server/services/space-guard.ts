/**
 * Enforces the space quota before a request is proposed. A request that would not fit is rejected
 * and raises the cluster-wide NOSPACE alarm, which every member enforces once it is applied.
 */

import type { MemberId } from '../../raft/types.ts'
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '../../codec/etcdserverpb.ts'
import { etcdError } from '../errors.ts'
import type { Proposer } from '../consensus/proposer.ts'
import { hasRoom, requestCost, type GrowingRequest } from '../apply/quota.ts'
import { SERVER } from '../caller.ts'

export class SpaceGuard {
  readonly #proposer: Proposer
  readonly #memberId: MemberId
  readonly #usedBytes: () => number
  readonly #quotaBackendBytes: number

  /** `quotaBackendBytes` may be Infinity. */
  constructor(
    proposer: Proposer,
    memberId: MemberId,
    usedBytes: () => number,
    quotaBackendBytes: number,
  ) {
    this.#proposer = proposer
    this.#memberId = memberId
    this.#usedBytes = usedBytes
    this.#quotaBackendBytes = quotaBackendBytes
  }

  hasRoom(request: GrowingRequest): boolean {
    return this.hasRoomFor(requestCost(request))
  }

  hasRoomFor(cost: number): boolean {
    return hasRoom(this.#usedBytes(), cost, this.#quotaBackendBytes)
  }

  /** Raises the alarm, then rejects with a StatusError. */
  async refuse(): Promise<never> {
    const value = {
      action: AlarmAction.ACTIVATE,
      memberId: this.#memberId,
      alarm: AlarmType.NOSPACE,
    }
    const outcome = await this.#proposer.propose({ case: 'alarm', value }, SERVER)
    throw etcdError(outcome.ok ? 'no-space' : outcome.error)
  }
}
