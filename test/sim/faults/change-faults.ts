/** Faults that strike at the worst moments of a change of members. */

import type { ClientContext } from '../clients/workload.ts'
import type { SimMember } from '../world/member.ts'
import type { Fault, Target } from './fault.ts'
import type { Changes } from './membership-changes.ts'

/** The time that a joining member gets to catch up. */
const NEWCOMER_MS = 1500

/** The simple faults that these are made of. */
export interface FaultTools {
  /** Whether everything has been healed. */
  readonly isOver: () => boolean
  readonly present: () => SimMember[]
  readonly pick: (target: Target) => SimMember
  readonly wait: (ms: number) => Promise<void>
  readonly crash: (members: readonly SimMember[], keeps: number) => void
  readonly crashAll: (keeps: number, downMs: number) => Promise<void>
  readonly isolate: (
    members: readonly SimMember[],
    way: 'both' | 'out',
    forMs: number,
  ) => Promise<void>
}

export class ChangeFaults {
  readonly #context: ClientContext
  readonly #changes: Changes
  readonly #tools: FaultTools

  constructor(context: ClientContext, changes: Changes, tools: FaultTools) {
    this.#context = context
    this.#changes = changes
    this.#tools = tools
  }

  async crashInChange(fault: Extract<Fault, { kind: 'crash-in-change' }>): Promise<void> {
    const { change, target, afterMs, downMs, keeps } = fault
    const member = this.#tools.pick(target)
    const begun =
      change === 'remove'
        ? this.#changes.remove(member)
        : change === 'promote'
          ? this.#changes.promote(this.#learner())
          : this.#changes.add(change === 'add-learner')
    await this.#context.env.world.sleep(afterMs)
    this.#context.env.census.count('all members crashed during a change of members')
    await Promise.all([begun, this.#tools.crashAll(keeps, downMs)])
  }

  async strikeAtResponse(fault: Extract<Fault, { kind: 'strike-at-response' }>): Promise<void> {
    const { change, strike, briefMs, keeps } = fault
    const target = this.#tools.pick(fault.target)
    const isAcknowledged = async (): Promise<boolean> =>
      change === 'remove'
        ? (await this.#changes.remove(target)) && target.acknowledged === 'removed'
        : (await this.#changes.add(false)) !== undefined
    // A cluster refuses changes until its members have been connected for five seconds.
    for (let attempt = 0; !(await isAcknowledged()); attempt++) {
      if (attempt === 2 || this.#tools.isOver()) return
      await this.#tools.wait(3000)
    }
    if (this.#tools.isOver()) return
    this.#context.env.census.count('fault at the response to a change of members')
    if (change === 'remove') target.dispose()
    const lost = fault.lost === undefined ? undefined : this.#tools.pick(fault.lost)
    lost?.crash({ keeps, keepInFlight: false, loseUnsynced: false })
    const others = this.#tools.present().filter((one) => one !== lost && one.isRunning)
    if (strike === 'cut-all') {
      await this.#tools.isolate(others, 'out', briefMs)
    } else {
      this.#tools.crash(others, keeps)
      await this.#tools.wait(briefMs)
      for (const member of others) member.start()
    }
    if (lost === undefined) return
    await this.#tools.wait(fault.forMs)
    lost.start()
  }

  async crashInRemoval(fault: Extract<Fault, { kind: 'crash-in-removal' }>): Promise<void> {
    const member = this.#tools.pick(fault.target)
    const hasApplied = (): boolean => member.applier?.membership.isRemoved(member.id) === true
    const removal = { isOver: false }
    void this.#changes.remove(member).then(() => (removal.isOver = true))
    while (!removal.isOver && !hasApplied()) await this.#context.env.world.sleep(1)
    if (!hasApplied() || this.#tools.isOver()) return
    const others = this.#tools.present().filter((one) => one !== member && one.isRunning)
    this.#tools.crash(others, fault.keeps)
    if (fault.restarts) void member.stop().then(() => member.start())
    await this.#tools.wait(fault.downMs)
    for (const other of others) other.start()
  }

  async cutInChange(fault: Extract<Fault, { kind: 'cut-in-change' }>): Promise<void> {
    const { invariants, census } = this.#context.env
    const isPromotion = fault.change === 'promote'
    const deaf = isPromotion ? await this.#readyLearner() : this.#tools.pick(fault.target)
    if (deaf === undefined || deaf.isLeader) return
    let cut = Promise.resolve()
    const stop = invariants.moments.listen((moment) => {
      if (moment !== 'changes members' || this.#tools.isOver()) return
      stop()
      census.count('cut off when a change of members began')
      cut = this.#tools.isolate([deaf], 'both', fault.forMs)
    })
    if (isPromotion) await this.#changes.promote(deaf)
    else await this.#transferTo(await this.#changes.add(false))
    stop()
    await cut
  }

  async #readyLearner(): Promise<SimMember | undefined> {
    const known = this.#learner()
    if (known !== undefined) return known
    const added = await this.#changes.add(true)
    await this.#tools.wait(NEWCOMER_MS)
    return added
  }

  async #transferTo(newcomer: SimMember | undefined): Promise<void> {
    for (let attempt = 0; attempt < 4 && !this.#tools.isOver(); attempt++) {
      if (newcomer === undefined || newcomer.isLeader) return
      await this.#tools.wait(NEWCOMER_MS / 4)
      await this.#changes.transfer(newcomer)
    }
  }

  #learner(): SimMember | undefined {
    const learners = this.#changes.leader()?.status?.learners ?? []
    return this.#context.members.find(({ id }) => learners.includes(id))
  }
}
