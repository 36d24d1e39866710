/**
 * Finds out when a majority has applied a membership change.
 *
 * A commit is not enough. A voter that has not recorded the commit still counts votes by the old
 * membership, so it may wait forever for a member that was removed or has been lost since. Once a
 * majority has applied the change, every later majority includes a voter that knows of it.
 */

import { assert } from '../../base/assert.ts'
import type { Clock } from '../../base/ports.ts'
import { majority } from '../../raft/quorum.ts'
import type { MemberId } from '../../raft/types.ts'
import { inBackground } from '../job.ts'
import type { PeerCalls } from './peer-calls.ts'

export interface ChangeConfirmationsPorts {
  readonly memberId: MemberId
  readonly appliedIndex: () => number
  readonly calls: Pick<PeerCalls, 'appliedIndex'>
  readonly clock: Clock
}

export type Confirmation = 'confirmed' | 'timeout' | 'stopped'

interface Wait {
  readonly index: number
  readonly deadlineMs: number
  /** The voters to ask on the next tick: they have not confirmed, and have no call in flight. */
  readonly toAsk: Set<MemberId>
  /** The number of confirmations that are still needed. */
  missing: number
  readonly resolve: (confirmation: Confirmation) => void
}

export class ChangeConfirmations {
  readonly #ports: ChangeConfirmationsPorts
  readonly #waits = new Set<Wait>()
  #isStopped = false

  constructor(ports: ChangeConfirmationsPorts) {
    this.#ports = ports
  }

  /** Waits until a majority of `voters` has applied everything that this member has applied. */
  wait(voters: readonly MemberId[], deadlineMs: number): Promise<Confirmation> {
    const { memberId, appliedIndex } = this.#ports
    const toAsk = new Set(voters)
    assert(toAsk.size === voters.length, 'each voter counts once', { voters })
    const missing = majority(voters.length) - (toAsk.delete(memberId) ? 1 : 0)
    if (missing === 0) return Promise.resolve('confirmed')
    if (this.#isStopped) return Promise.resolve('stopped')
    return new Promise((resolve) => {
      const wait = { index: appliedIndex(), deadlineMs, toAsk, missing, resolve }
      this.#waits.add(wait)
      this.#ask(wait)
    })
  }

  /** Runs on every heartbeat. */
  tick(): void {
    for (const wait of this.#waits) {
      if (this.#ports.clock.nowMs() >= wait.deadlineMs) this.#end(wait, 'timeout')
      else this.#ask(wait)
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const wait of this.#waits) this.#end(wait, 'stopped')
  }

  #ask(wait: Wait): void {
    const voters = [...wait.toAsk]
    wait.toAsk.clear()
    for (const id of voters) {
      const asked = this.#ports.calls.appliedIndex(id).then((index) => {
        if (index === undefined || index < wait.index) wait.toAsk.add(id)
        else if (--wait.missing === 0) this.#end(wait, 'confirmed')
      })
      inBackground('the confirmation of a membership change', asked)
    }
  }

  #end(wait: Wait, confirmation: Confirmation): void {
    this.#waits.delete(wait)
    wait.resolve(confirmation)
  }
}
