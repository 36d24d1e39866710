/** Moves members to new peer URLs like an operator: one after another, and each to its end. */

import type { ClientContext } from '../clients/workload.ts'
import type { SimMember } from '../world/member.ts'
import type { Fault } from './fault.ts'
import type { Changes } from './membership-changes.ts'

const RETRY_MS = 1000
/** The time for a member that has moved to catch up. */
const CATCH_UP_MS = 2000

type Move = Extract<Fault, { kind: 'move' }>

export class Moves {
  readonly #context: ClientContext
  readonly #changes: Changes
  /** Waits for this long, or until everything is healed. */
  readonly #wait: (ms: number) => Promise<void>
  #isMoving = false

  constructor(context: ClientContext, changes: Changes, wait: (ms: number) => Promise<void>) {
    this.#context = context
    this.#changes = changes
    this.#wait = wait
  }

  async move(member: SimMember, away: SimMember | undefined, move: Move): Promise<void> {
    if (this.#isMoving) return
    this.#isMoving = true
    if (away === undefined || away === member || !away.isRunning) await this.#move(member, move)
    else await this.#moveWithout(away, member, move)
    this.#isMoving = false
  }

  /** The absent member returns in the end, so that an update which needs its vote can finish. */
  async #moveWithout(away: SimMember, member: SimMember, move: Move): Promise<void> {
    away.kill()
    const moved = (async (): Promise<void> => {
      await this.#move(member, move)
      if (!away.isRunning) this.#context.env.census.count('member moved while another was away')
      if (move.awayMoves) await this.#move(away, { ...move, updatesAfterMs: undefined })
    })()
    await Promise.race([moved, this.#wait(5 * CATCH_UP_MS)])
    away.start()
    await moved
  }

  async #move(member: SimMember, { updatesAfterMs, keepsSettings, leads }: Move): Promise<void> {
    const { census } = this.#context.env
    const url = `http://moved-${++member.moves}:${member.number}`
    member.isRegistered = false
    if (updatesAfterMs === undefined) await this.#register(member, url)
    member.kill()
    member.peerUrl = url
    if (!keepsSettings) member.advertisedUrl = url
    member.isRegistered = updatesAfterMs === undefined
    member.start()
    census.count('member moved')
    await this.#wait(CATCH_UP_MS)
    if (leads) await this.#changes.transfer(member)
    if (updatesAfterMs === undefined) return
    census.count('member moved before its URL was updated')
    await this.#wait(updatesAfterMs)
    await this.#register(member, url)
    member.isRegistered = true
  }

  /** Retries after the faults are healed too, because an attempt may have taken effect. */
  async #register(member: SimMember, url: string): Promise<void> {
    while (member.state !== 'gone') {
      const answer = await this.#changes.update(member, [url])
      if (answer.type === 'answered') return
      if (answer.type === 'refused' && answer.message.includes('member not found')) return
      await this.#context.env.world.sleep(RETRY_MS)
    }
  }
}
