/**
 * An impatient client's use of a lock or an election. It cancels each call after a short time, and
 * repeats it with the same lease at any member, while the first call may still take effect.
 */

import type { SeededRandom } from '../../support/seeded-random.ts'
import type { Outcome, Request } from '../check/history.ts'
import type { SimMember } from '../world/member.ts'
import type { Ask } from './elections.ts'
import type { ClientContext } from './workload.ts'

const TIMEOUTS_MS = [3, 30, 500, 500]
const ATTEMPTS = 6

export class RepeatedCalls {
  readonly #context: ClientContext
  readonly #draws: SeededRandom
  readonly #ask: Ask
  readonly #anyone: () => SimMember

  constructor(context: ClientContext, draws: SeededRandom, ask: Ask, anyone: () => SimMember) {
    this.#context = context
    this.#draws = draws
    this.#ask = ask
    this.#anyone = anyone
  }

  /** Takes and releases one lock up to three times. With a value, it campaigns instead. */
  async contend(lease: bigint, value: string | undefined): Promise<Outcome> {
    const granted = await this.#repeat({ type: 'lease-grant', lease, ttl: 8 })
    if (granted.type === 'unknown') return granted
    const queue = value === undefined ? { name: 'lock-a' } : { name: 'election-a', value }
    for (let left = this.#draws.between(1, 3); left > 0 && !this.#context.isHealthy; left--) {
      const locked = await this.#repeat({ type: 'lock', lease, ...queue })
      if (locked.type !== 'ok' || locked.result.type !== 'lock') break
      const { key, createRevision: revision } = locked.result
      await this.#checkOwnership(key)
      await this.#context.env.world.sleep(this.#draws.exponential(300))
      await this.#repeat({ type: 'unlock', key, ...(revision !== undefined && { revision }) })
      await this.#checkOwnership(key)
    }
    return this.#repeat({ type: 'lease-revoke', lease })
  }

  /** Sends a transaction without operations, like Go's `If(mutex.IsOwner()).Commit()`. */
  #checkOwnership(key: string): Promise<Outcome> {
    const exists = { key, target: 'create', result: 'greater', operand: 0 } as const
    return this.#repeat({ type: 'txn', compares: [exists], success: [], failure: [] })
  }

  async #repeat(request: Request): Promise<Outcome> {
    const { census } = this.#context.env
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#ask(request, this.#draws.pick(TIMEOUTS_MS), this.#anyone())
      if (attempt > 1 && outcome.type === 'ok' && request.type === 'lock') {
        census.count('lock granted to a repeated call')
      }
      const isLast = attempt === ATTEMPTS || this.#context.isHealthy
      if (outcome.type !== 'unknown' || isLast) return outcome
    }
  }
}
