/**
 * No member ends unless it was removed, and each one ends in bounded time when it is told to, or
 * when it was removed and can reach a working majority.
 *
 * `SimMember` reports the other ways to end unasked: an exception, and a fatal error without a
 * failed disk.
 */

import { confChangeOf, membershipChange } from '../../../src/server/apply/log-entry.ts'
import type { ClientContext } from '../clients/workload.ts'
import type { SimMember } from '../world/member.ts'
import type { Reach } from './reach.ts'

const END_MS = 25_000

export class ExitLaw {
  readonly #context: ClientContext
  readonly #reach: Reach
  readonly #departed = new Set<SimMember>()

  constructor(context: ClientContext, reach: Reach) {
    this.#context = context
    this.#reach = reach
  }

  /** Call this often. */
  check(): void {
    const { env, members } = this.#context
    const isOverdue = env.world.nowMs - this.#reach.unchangedSinceMs >= END_MS
    for (const member of members) {
      if (member.hasSeenRemoval && !this.#departed.has(member)) this.#checkDeparture(member)
      const reason = isOverdue ? this.#reasonToEnd(member) : undefined
      if (reason === undefined) continue
      env.report('does-not-end', `${member.name} still runs ${END_MS / 1000} s after ${reason}`)
    }
  }

  #checkDeparture(member: SimMember): void {
    this.#departed.add(member)
    if (this.#isRemoved(member)) return
    this.#context.env.report('ends-unasked', `${member.name} stops, but it was not removed`)
  }

  #reasonToEnd(member: SimMember): string | undefined {
    if (!member.isSound) return undefined
    if (member.isStopping) return 'it was told to stop'
    const mustLeave = this.#reach.reachesMajority(member) && this.#reach.hasRemoved(member)
    const canAsk = mustLeave && this.#reach.untouchedVoters().some((one) => member.canFind(one))
    return canAsk ? 'its removal' : undefined
  }

  #isRemoved({ id }: SimMember): boolean {
    return [...this.#context.env.invariants.committedEntries.values()].some((entry) => {
      if (entry.type !== 'EntryConfChange') return false
      const change = membershipChange(confChangeOf(entry), entry)
      return change.type === 'remove' && change.id === id
    })
  }
}
