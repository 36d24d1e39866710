/**
 * While a fault lasts, every voter that it does not touch serves its clients in bounded time, as
 * long as a majority can reach each other.
 *
 *     faults unchanged ─── SETTLE_MS ───► calls at each untouched voter ─── SERVE_MS ───► verdict
 *
 * A change of the faults starts the wait again. `Reach` decides which members are untouched.
 */

import { SeededRandom } from '../../support/seeded-random.ts'
import type { Outcome, Request } from '../check/history.ts'
import type { ClientContext } from '../clients/workload.ts'
import type { SimMember } from '../world/member.ts'
import type { Reach } from './reach.ts'

/** Longer than most faults, so that only the profile `lasting` often gets these extra calls. */
const SETTLE_MS = 12_000
const SERVE_MS = 20_000
/** The time for which a fault must last for the law to reach a verdict. */
export const VERDICT_MS = SETTLE_MS + SERVE_MS + 5000

const TIMEOUT_MS = 4000
const RETRY_MS = 250
const FIRST_LEASE = 2_000_000_000n
const TTL_S = 5

export class ServiceLaw {
  readonly #context: ClientContext
  readonly #reach: Reach
  readonly #draws: SeededRandom
  /** The start of the last period of unchanged faults that has had its calls. */
  #checkedMs: number | undefined
  #calls = 0

  constructor(context: ClientContext, reach: Reach) {
    this.#context = context
    this.#reach = reach
    this.#draws = new SeededRandom(context.env.plan.seed, 'service law')
  }

  /** Call this often while there are faults. */
  check(): void {
    const { unchangedSinceMs, hasFault } = this.#reach
    const isDue = this.#context.env.world.nowMs - unchangedSinceMs >= SETTLE_MS
    if (!hasFault || !isDue || this.#checkedMs === unchangedSinceMs) return
    this.#checkedMs = unchangedSinceMs
    for (const member of this.#reach.untouchedVoters()) void this.#demandService(member)
  }

  async #demandService(member: SimMember): Promise<void> {
    const { world, census, report } = this.#context.env
    const sinceMs = this.#reach.unchangedSinceMs
    const deadlineMs = world.nowMs + SERVE_MS
    for (;;) {
      const failure = await this.#firstFailure(member)
      if (failure === undefined) return census.count('served while a fault lasted')
      await world.sleep(RETRY_MS)
      if (this.#reach.unchangedSinceMs !== sinceMs) return
      if (world.nowMs < deadlineMs) continue
      const seconds = Math.round((world.nowMs - sinceMs) / 1000)
      const sentence = `no fault touches ${member.name}, but after ${seconds} s ${failure}`
      return report('not-served', `${sentence} (${this.#reach.description})`)
    }
  }

  /** Writes, reads and renews a lease. Describes the first call that is not served. */
  async #firstFailure(member: SimMember): Promise<string | undefined> {
    const lease = FIRST_LEASE + BigInt(++this.#calls)
    const requests: Request[] = [
      { type: 'put', key: 'k0', value: `served ${this.#calls}` },
      { type: 'range', key: 'k0' },
      { type: 'lease-grant', lease, ttl: TTL_S },
      { type: 'lease-keep-alive', lease },
    ]
    const { recorder } = this.#context
    for (const request of requests) {
      const outcome = await recorder.perform('law', this.#draws, member, TIMEOUT_MS, request)
      if (!isServed(outcome)) return `its ${request.type} ends in ${JSON.stringify(outcome)}`
    }
    return undefined
  }
}

/** A write beyond the quota is refused by a cluster that works. */
function isServed(outcome: Outcome): boolean {
  return outcome.type === 'ok' || (outcome.type === 'failed' && outcome.error === 'no-space')
}
