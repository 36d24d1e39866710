/**
 * Under writes that never pause, a member that can take data faster than they arrive catches up,
 * with at most one snapshot. The profile `catch-up` asks that of a returning member, a new voter
 * and a learner, once its faults are over.
 */

import { SeededRandom } from '../../support/seeded-random.ts'
import type { ClientContext } from '../clients/workload.ts'
import { Changes } from '../faults/membership-changes.ts'
import type { SimMember } from '../world/member.ts'

/** A leader whose reads have failed hands over within this time. */
const CALM_MS = 20_000
const AWAY_MS = 8000
/** The receiver's disk holds a snapshot up, so that a backlog of many windows forms behind it. */
const INSTALL_MS = 8000
const BOUND_MS = 90_000
const WRITE_EVERY_MS = 100
const POLL_MS = 5

export class CatchUpLaw {
  readonly #context: ClientContext
  readonly #env: ClientContext['env']
  readonly #changes: Changes
  #isOver = false

  constructor(context: ClientContext) {
    this.#context = context
    this.#env = context.env
    this.#changes = new Changes(context, () => false)
  }

  async check(): Promise<void> {
    const { world, plan, report } = this.#env
    await world.sleep(CALM_MS)
    const writing = this.#write()
    const away = this.#context.members.find(({ isLeader }) => !isLeader)!
    away.kill()
    await world.sleep(AWAY_MS)
    away.start()
    // The default tail covers the absence.
    await this.#expectLevel(away, plan.catchUpEntries === undefined ? 0 : 1)
    for (const isLearner of [false, true]) {
      // A change is refused until all voters have been connected for a while.
      await world.sleep(6000)
      const added = await this.#changes.add(isLearner)
      if (added === undefined) return report('not-live', 'a member cannot be added')
      await this.#expectLevel(added, 1)
    }
    this.#isOver = true
    await writing
  }

  async #write(): Promise<void> {
    const { recorder, members } = this.#context
    const draws = new SeededRandom(this.#env.plan.seed, 'catch-up')
    for (let count = 0; !this.#isOver; count++) {
      const request = {
        type: 'put',
        key: 'k0',
        value: `catch-up ${count}`.padEnd(300, '.'),
      } as const
      void recorder.perform('catch-up', draws, this.#changes.leader() ?? members[0]!, 9000, request)
      await this.#env.world.sleep(WRITE_EVERY_MS)
    }
  }

  async #expectLevel(member: SimMember, snapshotsMax: number): Promise<void> {
    const { world, invariants, report } = this.#env
    const { name, installs: before } = member
    const endMs = world.nowMs + BOUND_MS
    let hasStalled = false
    while (member.state !== 'up' || member.status!.applied + 5 < invariants.committedIndex) {
      if (world.nowMs > endMs) return report('not-caught-up', `${name} stays behind`)
      const progress = this.#changes.leader()?.status?.progress.get(member.id)
      if (progress?.state === 'StateSnapshot' && !hasStalled) {
        hasStalled = true
        member.stall('state', INSTALL_MS)
      }
      await world.sleep(POLL_MS)
    }
    const count = member.installs - before
    if (count > snapshotsMax) report('needless-snapshot', `${name} needed ${count} snapshots`)
  }
}
