/** Injects the faults of a plan into the cluster, and heals them at the end. */

import { ChangeFaults } from './change-faults.ts'
import { Changes } from './membership-changes.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import type { Fault, Target } from './fault.ts'
import { LostDisks } from './lost-disks.ts'
import { Moves } from './moves.ts'
import { strikeOf } from './strikes.ts'
import { ELECTION_MS, type PowerCut, type SimMember } from '../world/member.ts'
import { transferWhileCutOff } from './cut-off-transfer.ts'
import { ShortTerms } from './short-terms.ts'
import type { ClientContext } from '../clients/workload.ts'

/** The share of read requests that trigger a replay of old responses. */
const READ_REPLAY_SHARE = 0.5

type Link = readonly [SimMember, SimMember]

export class Faults {
  /** Counts the faults that have begun or ended. */
  events = 0
  readonly #context: ClientContext
  readonly #changes: Changes
  readonly #lostDisks: LostDisks
  readonly #moves: Moves
  readonly #changeFaults: ChangeFaults
  #isOver = false
  #pendingCount = 0

  constructor(context: ClientContext) {
    this.#context = context
    this.#changes = new Changes(context, () => this.#isOver)
    this.#lostDisks = new LostDisks(context, this.#changes, () => this.#isOver)
    this.#changeFaults = new ChangeFaults(context, this.#changes, {
      isOver: () => this.#isOver,
      present: () => this.#present(),
      pick: (target) => this.#pick(target),
      wait: (ms) => this.#wait(ms),
      crash: (members, keeps) => this.#crash(members, { keeps, loseUnsynced: false }, 0),
      crashAll: (keeps, downMs) => this.#crashAll(keeps, keeps >> 3, downMs),
      isolate: (members, way, forMs) =>
        this.#cut(
          members.flatMap((one) => this.#linksOf(one, way)),
          false,
          forMs,
        ),
    })
    this.#moves = new Moves(context, this.#changes, (ms) => this.#wait(ms))
  }

  /** The number of unfinished membership changes and similar operations. */
  get pendingCount(): number {
    return this.#pendingCount
  }

  plan(faults: readonly Fault[]): void {
    const { world } = this.#context.env
    for (const fault of faults) {
      world.after(world.outside, fault.atMs, 'fault', () => {
        if (!this.#isOver) void this.#begin(fault)
      })
    }
  }

  /** Ends all faults. The cluster may still need time to recover. */
  heal(): void {
    this.#isOver = true
    this.events++
    const { network } = this.#context.env
    network.heal()
    this.#leaveBehind()
    for (const member of this.#context.members) {
      member.resume()
      member.healDisks()
      member.setRate(1)
      member.start()
    }
  }

  /** Leaves a minority unhealed. */
  #leaveBehind(): void {
    const { plan, network, census } = this.#context.env
    const { members } = this.#context
    const { lost } = plan
    if (lost === undefined || lost.members.length * 2 >= members.length) return
    for (const position of lost.members) {
      const member = members[position]
      if (member === undefined) continue
      for (const { id } of members) {
        if (id === member.id) continue
        network.cut(id, member.id)
        network.cut(member.id, id)
      }
      if (lost.how === 'down') member.kill()
      member.abandon()
      census.count('minority lost for good')
    }
  }

  /** Starts or retires members whose addition or removal took effect without a response. */
  reconcile(): Promise<void> {
    return this.#changes.reconcile()
  }

  async #begin(fault: Fault): Promise<void> {
    const { census, timeline } = this.#context.env
    census.tally(`fault: ${fault.kind}`)
    timeline.add('world', JSON.stringify(fault))
    this.#pendingCount++
    await this.#carryOut(fault)
    this.#pendingCount--
  }

  async #carryOut(fault: Fault): Promise<void> {
    this.events++
    await this.#inject(fault)
    this.events++
  }

  async #inject(fault: Fault): Promise<void> {
    const { census, network } = this.#context.env
    switch (fault.kind) {
      case 'crash': {
        const member = this.#pick(fault.target)
        this.#crash([member], fault, fault.keepInFlight ? 1 : 0)
        await this.#wait(fault.downMs)
        return member.start()
      }
      case 'crash-all':
        return this.#crashAll(fault.keeps, fault.keepsInFlight, fault.downMs)
      case 'ambush':
        return this.#ambush(fault)
      case 'short-reigns':
        return this.#shortenTerms(fault.atMs, fault.forMs)
      case 'power-cut-at':
        return this.#setTrap(fault)
      case 'kill': {
        const member = this.#pick(fault.target)
        member.kill()
        await this.#wait(fault.downMs)
        return member.start()
      }
      case 'stop': {
        const member = this.#pick(fault.target)
        await member.stop()
        await this.#wait(fault.downMs)
        return member.start()
      }
      case 'pause': {
        const member = this.#pick(fault.target)
        if (member.isLeader) census.count('member paused while it led')
        member.pause()
        await this.#wait(fault.forMs)
        return member.resume()
      }
      case 'isolate': {
        const member = this.#pick(fault.target)
        return this.#cut(this.#linksOf(member, fault.way), fault.way !== 'both', fault.forMs)
      }
      case 'partition': {
        const inside = this.#context.members.filter((_, i) => ((fault.sides >> i) & 1) === 1)
        const outside = this.#context.members.filter((one) => !inside.includes(one))
        const links = inside.flatMap((a) => outside.flatMap((b) => linksOf(a, b, fault.isOneWay)))
        return this.#cut(links, fault.isOneWay, fault.forMs)
      }
      case 'cut-link': {
        const from = this.#pick(fault.from)
        const to = this.#pick(fault.to)
        if (from === to) return
        return this.#cut(linksOf(from, to, fault.isOneWay), fault.isOneWay, fault.forMs)
      }
      case 'reset-link':
        return this.#reset(this.#pick(fault.from), this.#pick(fault.to))
      case 'false-evidence':
        return this.#accuse(this.#pick(fault.target), fault)
      case 'lossy':
        return this.#lose(fault.probability, fault.forMs)
      case 'slow-network':
        return this.#slow(fault.factor, fault.forMs)
      case 'hostile-network':
        return this.#beHostile(fault.duplicates, fault.overtakings, fault.forMs)
      case 'old-news':
        return this.#replayResponses(fault.atMs, fault.forMs)
      case 'swizzle':
        return this.#swizzle(fault.keeps, fault.forMs)
      case 'delay-spike': {
        const { id } = this.#pick(fault.target)
        if (fault.delayMs > ELECTION_MS) census.count('messages later than an election timeout')
        network.setSpike(id, fault.delayMs)
        await this.#wait(fault.forMs)
        return network.setSpike(id, 0)
      }
      case 'drop-traffic': {
        const { id } = this.#pick(fault.target)
        network.setDropped(id, fault.traffic, true)
        await this.#wait(fault.forMs)
        return network.setDropped(id, fault.traffic, false)
      }
      case 'disk-stall': {
        const member = this.#pick(fault.target)
        if (fault.forMs > ELECTION_MS) census.count('disk stalled longer than an election timeout')
        return member.stall(fault.disk, fault.forMs)
      }
      case 'slow-disk': {
        const member = this.#pick(fault.target)
        member.slowDisks(fault.meanMs)
        await this.#wait(fault.forMs)
        return member.slowDisks(0)
      }
      case 'disk-error': {
        const member = this.#pick(fault.target)
        const parts = fault.part === 'all' ? (['log', 'state', 'staging'] as const) : [fault.part]
        for (const part of parts) member.files.fail(part, fault.failure)
        await this.#wait(fault.forMs)
        member.files.heal()
        return member.start()
      }
      case 'damage':
        return this.#damage(this.#pick(fault.target), fault)
      case 'clock-rate': {
        if (fault.rate !== 1) census.count('clock rate changed')
        return this.#pick(fault.target).setRate(fault.rate)
      }
      case 'clock-jump': {
        census.count('monotonic clock jumped')
        return this.#pick(fault.target).jump(fault.ms)
      }
      case 'wall-clock': {
        const member = this.#pick(fault.target)
        census.count('wall clock changed')
        member.setWallClock(fault.ms)
        if (!fault.restarts) return
        member.kill()
        await this.#wait(100)
        return member.start()
      }
      case 'campaign':
        return this.#pick(fault.target).campaign()
      case 'transfer':
        return this.#changes.transfer(this.#pick(fault.to))
      case 'old-office': {
        const { atMs, forMs } = fault
        const cutOff = (one: SimMember): Promise<void> =>
          this.#cut(this.#linksOf(one), false, forMs)
        const wait = (ms: number): Promise<void> => this.#wait(ms)
        const office = { context: this.#context, changes: this.#changes, atMs, forMs, cutOff, wait }
        return transferWhileCutOff(office)
      }
      case 'add-learner': {
        const learner = await this.#changes.add(true)
        await this.#wait(fault.promoteAfterMs)
        return this.#changes.promote(learner)
      }
      case 'add-voter': {
        await this.#changes.add(false)
        return
      }
      case 'remove': {
        await this.#changes.remove(this.#pick(fault.target))
        return
      }
      case 'crash-in-change':
        return this.#changeFaults.crashInChange(fault)
      case 'cut-in-change':
        return this.#changeFaults.cutInChange(fault)
      case 'strike-at-response':
        return this.#changeFaults.strikeAtResponse(fault)
      case 'crash-in-removal':
        return this.#changeFaults.crashInRemoval(fault)
      case 'move': {
        const away = fault.away === undefined ? undefined : this.#pick(fault.away)
        return this.#moves.move(this.#pick(fault.target), away, fault)
      }
      case 'promote-race':
        return this.#changes.promoteRace(fault.removes, fault.afterMs)
      case 'parallel-changes':
        return this.#changes.changeInParallel(fault.adds, fault.removals)
      case 'remove-dead':
        return this.#changes.removeDead(this.#pick(fault.target), fault.downMs)
      case 'wipe':
        return this.#changes.wipe(this.#pick(fault.target))
      case 'lose-disks': {
        const lost = this.#present().filter((_, i) => ((fault.targets >> i) & 1) === 1)
        return this.#lostDisks.lose(lost, fault.forMs)
      }
    }
  }

  async #ambush(fault: Extract<Fault, { kind: 'ambush' }>): Promise<void> {
    const { invariants, plan, world, census, timeline } = this.#context.env
    const draws = new SeededRandom(plan.seed, `ambush ${fault.atMs}`)
    let left = fault.times
    const stop = invariants.moments.listen((moment, id) => {
      if (moment !== fault.moment || this.#isOver || left === 0) return
      if (!draws.chance(fault.chance)) return
      left--
      world.after(world.outside, draws.exponential(fault.afterMs), 'fault', () => {
        const target = this.#present().findIndex((member) => member.id === id)
        if (target === -1 || this.#isOver) return
        census.tally(`ambush: ${fault.moment}`)
        timeline.add('world', `${fault.strike} at m${target + 1}, which ${fault.moment}`)
        void this.#carryOut(strikeOf(fault, target))
      })
    })
    await this.#wait(fault.forMs)
    stop()
  }

  async #accuse(
    { id }: SimMember,
    { atMs, believers, forMs }: Extract<Fault, { kind: 'false-evidence' }>,
  ): Promise<void> {
    const { env, members } = this.#context
    const draws = new SeededRandom(env.plan.seed, `false evidence ${atMs}`)
    const told = members.filter((member, i) => member.id !== id && ((believers >> i) & 1) === 1)
    await Promise.all(
      told.map(async (member) => {
        await this.#wait(forMs * draws.fraction())
        if (!this.#isOver) env.network.reportExit(member.id, id)
      }),
    )
  }

  async #shortenTerms(atMs: number, forMs: number): Promise<void> {
    const { env, members } = this.#context
    const draws = new SeededRandom(env.plan.seed, `short reigns ${atMs}`)
    const reigns = new ShortTerms(env, members, draws, () => this.#isOver)
    await this.#wait(forMs)
    reigns.end(!this.#isOver)
  }

  /** Returns the members that may run again. */
  #present(): SimMember[] {
    return this.#context.members.filter(({ state }) => state !== 'gone')
  }

  #pick(target: Target): SimMember {
    const running = this.#present()
    const candidates = running.length > 0 ? running : this.#context.members
    if (target === 'leader') {
      const leader = this.#changes.leader()
      if (leader !== undefined) return leader
    }
    return candidates[(target === 'leader' ? 0 : target) % candidates.length]!
  }

  /** Each member's bit decides whether its append in flight reaches the disk. */
  #crash(
    members: readonly SimMember[],
    cut: Omit<PowerCut, 'keepInFlight'>,
    keepsInFlight: number,
  ): void {
    members.forEach((member, i) => {
      const keepInFlight = ((keepsInFlight >> i) & 1) === 1
      member.crash({ ...cut, keeps: cut.keeps + i, keepInFlight })
    })
    const { length } = this.#context.members.filter(({ isRunning }) => isRunning)
    const size = this.#context.members.filter(({ state }) => state !== 'gone').length
    if (size > 1 && length <= size / 2) {
      this.#context.env.census.count('majority lost and recovered')
    }
  }

  async #crashAll(keeps: number, keepsInFlight: number, downMs: number): Promise<void> {
    const all = [...this.#context.members]
    this.#crash(all, { keeps, loseUnsynced: false }, keepsInFlight)
    this.#context.env.census.count('all members crashed at once')
    await this.#wait(downMs)
    for (const member of all) member.start()
  }

  #setTrap(fault: Extract<Fault, { kind: 'power-cut-at' }>): void {
    const member = this.#pick(fault.target)
    const { point, phase, keeps, downMs } = fault
    const restart = async (): Promise<void> => {
      await this.#wait(downMs)
      member.start()
    }
    member.setTrap({
      point,
      phase,
      keeps,
      keepInFlight: (keeps & 1) === 1,
      loseUnsynced: (keeps & 6) === 6,
      onSprung: () => void restart(),
    })
  }

  async #damage(member: SimMember, fault: Extract<Fault, { kind: 'damage' }>): Promise<void> {
    const { files } = member
    const draws = new SeededRandom(fault.keeps, 'damage')
    const { what, downMs } = fault
    if (what === 'checkpoint-copy') {
      if (!member.isRunning) return
      member.kill()
      if (files.corruptCheckpoint([draws.pick([1, 2] as const)], draws)) {
        this.#context.env.census.count('checkpoint copy damaged')
      }
      await this.#wait(downMs)
      return member.start()
    }
    if (!this.#changes.mayDamage(member)) return
    return this.#changes.damage(member, downMs, () => {
      if (what === 'log') return files.corruptLog(draws)
      return what === 'record' ? files.corruptRecord(draws) : files.corruptCheckpoint([1, 2], draws)
    })
  }

  #linksOf(member: SimMember, way: 'both' | 'in' | 'out' = 'both'): Link[] {
    const others = this.#context.members.filter((one) => one !== member)
    return others.flatMap((other): Link[] => [
      ...(way === 'out' ? [] : [[other, member] as const]),
      ...(way === 'in' ? [] : [[member, other] as const]),
    ])
  }

  async #cut(links: readonly Link[], isOneWay: boolean, forMs: number): Promise<void> {
    const { network, census } = this.#context.env
    if (this.#isOver) return
    if (isOneWay) census.count('one-way cut')
    for (const [from, to] of links) network.cut(from.id, to.id)
    await this.#wait(forMs)
    if (this.#isOver) return
    for (const [from, to] of links) network.reconnect(from.id, to.id)
  }

  #reset(from: SimMember, to: SimMember): void {
    if (from === to) return
    const { network, census } = this.#context.env
    census.count('connections broken')
    network.reset(from.id, to.id)
    network.reset(to.id, from.id)
  }

  async #swizzle(keeps: number, forMs: number): Promise<void> {
    const { network, census, world } = this.#context.env
    const draws = new SeededRandom(keeps, 'swizzle')
    const { members } = this.#context
    const links = members.flatMap((from) =>
      members.filter((to) => to !== from && draws.chance(0.6)).map((to): Link => [from, to]),
    )
    const sometime = async (change: (link: Link) => void): Promise<void> => {
      const rest = [...links]
      while (rest.length > 0) {
        const [link] = rest.splice(draws.below(rest.length), 1)
        if (link !== undefined && !this.#isOver) change(link)
        await world.sleep(draws.fraction() * Math.min(400, forMs / links.length))
      }
    }
    await sometime(([from, to]) => network.clog(from.id, to.id))
    census.count('links clogged one after another')
    await this.#wait(forMs)
    await sometime(([from, to]) => network.unclog(from.id, to.id))
  }

  async #lose(probability: number, forMs: number): Promise<void> {
    const { network, plan } = this.#context.env
    network.loss = Math.max(network.loss, probability)
    await this.#wait(forMs)
    if (!this.#isOver) network.loss = plan.loss
  }

  async #slow(factor: number, forMs: number): Promise<void> {
    const { network } = this.#context.env
    network.setSlowness(factor)
    await this.#wait(forMs)
    if (!this.#isOver) network.setSlowness(1)
  }

  /** Transfers leadership to another voter, if there is one. */
  transferAway(): Promise<void> {
    return this.#changes.transferAway()
  }

  async #replayResponses(atMs: number, forMs: number): Promise<void> {
    const { invariants, network, plan } = this.#context.env
    const draws = new SeededRandom(plan.seed, `old news ${atMs}`)
    network.keepsResponses = true
    const stop = invariants.moments.listen((moment, id) => {
      if (this.#isOver) return
      if (moment === 'leads') network.replayResponses(id, false)
      if (moment === 'asks' && draws.chance(READ_REPLAY_SHARE)) network.replayResponses(id, true)
    })
    await this.#wait(forMs)
    stop()
  }

  async #beHostile(duplicates: number, overtakings: number, forMs: number): Promise<void> {
    const { network } = this.#context.env
    network.duplicates = duplicates
    network.overtakings = overtakings
    await this.#wait(forMs)
    network.duplicates = 0
    network.overtakings = 0
  }

  /** Waits for `ms`, or until everything is healed. */
  async #wait(ms: number): Promise<void> {
    const { world } = this.#context.env
    const endMs = world.nowMs + ms
    while (world.nowMs < endMs && !this.#isOver) {
      await world.sleep(Math.min(500, endMs - world.nowMs))
    }
  }
}

function linksOf(a: SimMember, b: SimMember, isOneWay: boolean): Link[] {
  return isOneWay
    ? [[a, b]]
    : [
        [a, b],
        [b, a],
      ]
}
