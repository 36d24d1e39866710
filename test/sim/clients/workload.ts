/** Clients that put, read, compare, lease and lock, each with one operation at a time. */

import { isBusy, nextBusy } from '../busy-times.ts'
import type { Observation, Outcome, Request } from '../check/history.ts'
import type { Recorder } from './client.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { Elections, type Ask } from './elections.ts'
import type { SimMember, Environment } from '../world/member.ts'
import type { Action, ClientPlan } from '../plan.ts'
import { RepeatedCalls } from './repeated-calls.ts'
import { RequestMaker } from './request-maker.ts'
import { Upkeep } from './maintenance.ts'

export interface HashSeen {
  readonly hash: number
  readonly member: string
}

/** State that all clients share: the members, and what is known of other clients' work. */
export interface ClientContext {
  readonly env: Environment
  readonly recorder: Recorder
  readonly members: SimMember[]
  isOver: boolean
  /** The cluster has recovered, so every call must be answered. */
  isHealthy: boolean
  highestRevision: number
  /** The highest revision that is known to be compacted. */
  compacted: number
  readonly leases: bigint[]
  /** HashKV results from any member, keyed by the revisions that they cover. */
  readonly hashes: Map<string, HashSeen>
  readonly observations: Observation[]
}

const LOCKS = ['lock-a', 'lock-b'] as const
const PREVIOUS = { prevKv: true } as const

/**
 * A healthy cluster must respond within this time. A physical compaction can wait for dozens of
 * rewrites, because a simulated revision range may hold a single record.
 */
function healthyTimeoutMs(request: Request): number {
  return request.type === 'compact' && request.physical === true ? 60_000 : 9000
}

export class SimClient {
  readonly #context: ClientContext
  readonly #plan: ClientPlan
  readonly #name: string
  readonly #draws: SeededRandom
  readonly #requests: RequestMaker
  readonly #upkeep: Upkeep
  readonly #elections: Elections
  readonly #repeated: RepeatedCalls
  #member: SimMember
  #hadNoSpace = false
  /** The rounds that it has run. */
  readonly done: number[] = []

  constructor(context: ClientContext, plan: ClientPlan) {
    this.#context = context
    this.#plan = plan
    this.#name = `c${plan.number}`
    this.#draws = new SeededRandom(context.env.plan.seed, `client ${plan.number}`)
    this.#requests = new RequestMaker(this.#name, this.#draws, context, context.env.plan.keys)
    this.#member = context.members[plan.number % context.members.length]!
    this.#upkeep = new Upkeep(context, this.#draws, plan.timeoutMs)
    const ask: Ask = (request, timeoutMs, member) => this.#ask(request, timeoutMs, member)
    this.#elections = new Elections(context, this.#draws, this.#name, ask)
    this.#repeated = new RepeatedCalls(context, this.#draws, ask, () => this.#anyone())
  }

  get number(): number {
    return this.#plan.number
  }

  async run(): Promise<void> {
    const { world } = this.#context.env
    const only = this.#plan.only && new Set(this.#plan.only)
    let dueMs = 0
    for (let round = 1; !this.#context.isOver; round++) {
      this.#draws.turnTo(round)
      dueMs = this.#next(dueMs)
      // Skips a round whose time passed during a slow call.
      if (dueMs < world.nowMs) continue
      await world.sleep(dueMs - world.nowMs)
      if (this.#context.isOver) return
      if (only?.has(round) === false) continue
      this.done.push(round)
      this.#requests.begin(round)
      const action = this.#draws.weighted(this.#plan.weights)
      const outcome = await this.#act(action)
      if (outcome.type === 'ok') continue
      const mustMove = this.#member.state === 'gone'
      if (mustMove || (this.#plan.wanders && outcome.type === 'unknown')) this.#switchMember()
    }
  }

  /** Returns when the next round is due, regardless of what happens until then. */
  #next(dueMs: number): number {
    const { busy, durationMs } = this.#context.env.plan
    const { thinkMs, idleMs } = this.#plan
    const pauseMs = this.#draws.exponential(1)
    const soonMs = dueMs + pauseMs * thinkMs
    // The final phase checks that every call is answered, so it has no idle gaps.
    if (isBusy(busy, dueMs) || soonMs > durationMs) return soonMs
    return Math.min(dueMs + pauseMs * idleMs, nextBusy(busy, dueMs) + pauseMs * thinkMs, durationMs)
  }

  /** `part` distinguishes the leases of one round. */
  #newLease(part = 0): bigint {
    return BigInt(1000 + this.#plan.number * 100_000 + part * 50_000 + this.done.at(-1)!)
  }

  #switchMember(): void {
    const candidates = this.#context.members.filter(({ state }) => state !== 'gone')
    if (candidates.length > 0) this.#member = this.#draws.pick(candidates)
  }

  async #act(action: Action): Promise<Outcome> {
    const { impatience, bulk } = this.#plan
    if (bulk !== undefined && this.#draws.chance(bulk)) return this.#ask(this.#requests.bulkTxn())
    if (impatience !== undefined && this.#draws.chance(impatience)) {
      const value = this.#draws.chance(0.3) ? this.#requests.value() : undefined
      return this.#repeated.contend(this.#newLease(), value)
    }
    if (action === 'lock') return this.#lock()
    if (action === 'grant') return this.#grant()
    if (action === 'delete-and-compact') return this.#deleteAndCompact()
    if (action === 'renew-near-expiry') return this.#renewNearExpiry()
    if (action === 'hand-over') return this.#handOver()
    if (action === 'read-each-member') return this.#readEachMember()
    if (action === 'upkeep') return this.#upkeep.act(this.#member)
    if (action === 'make-room') return this.#freeSpace()
    if (action === 'campaign') {
      return this.#elections.campaign(this.#newLease(), () => this.#requests.value())
    }
    if (action === 'leader') return this.#elections.leader(this.#anyone())
    if (action === 'observe') return this.#elections.observe(this.#anyone())
    return this.#ask(this.#requests.make(action))
  }

  /** Deletes a key, then compacts at or near that revision. */
  async #deleteAndCompact(): Promise<Outcome> {
    const draws = this.#draws
    const key = `g${draws.below(3)}`
    const put = await this.#ask({ type: 'put', key, value: this.#requests.value() })
    if (put.type !== 'ok') return put
    const deleted = await this.#ask({ type: 'delete', key, ...(draws.chance(0.5) && PREVIOUS) })
    if (deleted.type !== 'ok') return deleted
    if (draws.chance(0.3)) await this.#ask(this.#requests.make('put'))
    const revision = deleted.revision + draws.pick([0, 0, 1, 1])
    const physical = draws.chance(0.5) ? { physical: true } : {}
    return this.#ask({ type: 'compact', revision, ...physical })
  }

  /** Recovers from a full quota like an operator: compacts the history and disarms the alarms. */
  async #freeSpace(): Promise<Outcome> {
    const { census } = this.#context.env
    const looked = await this.#ask({ type: 'alarm' })
    if (looked.type !== 'ok' || looked.result.type !== 'alarm') return looked
    const { withoutSpace } = looked.result
    if (withoutSpace.length === 0) return looked
    // Without a compaction, the next put raises the alarm again.
    if (this.#draws.chance(0.8)) await this.#ask(this.#requests.compactAll())
    let last: Outcome = looked
    for (const member of withoutSpace) {
      last = await this.#ask({ type: 'alarm', disarms: member })
      if (last.type === 'ok') census.count('NOSPACE alarm disarmed')
    }
    return last
  }

  /** Reads from every member in turn. */
  async #readEachMember(): Promise<Outcome> {
    let last: Outcome = { type: 'unknown' }
    for (const member of this.#context.members.slice()) {
      if (member.state === 'gone') continue
      const all = { type: 'range', key: '\0', rangeEnd: '\0', serializable: true } as const
      last = await this.#ask(all, this.#plan.timeoutMs, member)
    }
    return last
  }

  /** Reuses some IDs after their leases are gone. */
  async #grant(): Promise<Outcome> {
    const { leases } = this.#context
    const isOld = leases.length > 0 && this.#draws.chance(0.15)
    const lease = isOld ? this.#draws.pick(leases.slice(-10)) : this.#newLease()
    const ttl = this.#draws.pick([2, 3, 5, 8])
    const outcome = await this.#ask({ type: 'lease-grant', lease, ttl })
    if (outcome.type === 'failed') return outcome
    this.#context.leases.push(lease)
    if (this.#draws.chance(0.4)) {
      const look = { type: 'lease-time-to-live', lease } as const
      await this.#ask(look, this.#plan.timeoutMs, this.#anyone())
    }
    const value = this.#requests.value()
    return this.#ask({ type: 'put', key: `l${lease}`, value, lease })
  }

  /**
   * Renews a short lease close to its expiry, on varying members, until it expires. Sometimes
   * grants the same ID again at once.
   */
  async #renewNearExpiry(): Promise<Outcome> {
    const { world } = this.#context.env
    const draws = this.#draws
    const lease = this.#newLease()
    const granted = await this.#ask({ type: 'lease-grant', lease, ttl: 2 })
    if (granted.type !== 'ok') return granted
    const look = { type: 'lease-time-to-live', lease } as const
    await this.#ask(look, this.#plan.timeoutMs, this.#anyone())
    await this.#ask({ type: 'put', key: `l${lease}`, value: this.#requests.value(), lease })
    let last: Outcome = granted
    for (let left = draws.between(2, 5); left > 0 && !this.#context.isHealthy; left--) {
      await world.sleep(2000 * (0.6 + 0.5 * draws.fraction()))
      const keepAlive = { type: 'lease-keep-alive', lease } as const
      last = await this.#ask(keepAlive, this.#plan.timeoutMs, this.#anyone())
      if (last.type === 'ok') await this.#ask(look, this.#plan.timeoutMs, this.#anyone())
      const isGone = last.type === 'ok' && 'ttl' in last.result && last.result.ttl === 0
      if (isGone && draws.chance(0.6)) {
        last = await this.#ask({ type: 'lease-grant', lease, ttl: 3 })
      } else if (isGone) break
    }
    return last
  }

  /** Releases a lock at about the time when the waiter's lease expires. */
  async #handOver(): Promise<Outcome> {
    const { world } = this.#context.env
    const draws = this.#draws
    const name = `lock-${this.#name}`
    const [holder, waiter] = [this.#newLease(), this.#newLease(1)]
    // Half of the time, uses an election in place of a lock.
    const isElection = draws.chance(0.5)
    const valued = (): { value?: string } => (isElection ? { value: this.#requests.value() } : {})
    const held = await this.#ask({ type: 'lease-grant', lease: holder, ttl: 5 })
    if (held.type !== 'ok') return held
    const locked = await this.#ask({ type: 'lock', name, lease: holder, ...valued() }, 3000)
    if (locked.type !== 'ok' || locked.result.type !== 'lock') return locked
    const granted = await this.#ask({ type: 'lease-grant', lease: waiter, ttl: 2 })
    if (granted.type !== 'ok') return granted
    const waits = { type: 'lock', name, lease: waiter, ...valued() } as const
    const waiting = this.#ask(waits, 6000, this.#anyone())
    await world.sleep(1900 + 300 * draws.fraction())
    const { key, createRevision: revision } = locked.result
    await this.#ask({ type: 'unlock', key, ...(revision !== undefined && { revision }) })
    return waiting
  }

  #anyone(): SimMember {
    const up = this.#context.members.filter(({ state }) => state === 'up')
    return up.length === 0 ? this.#member : this.#draws.pick(up)
  }

  /** Grants a lease, takes the lock, holds it for a while, and unlocks. */
  async #lock(): Promise<Outcome> {
    const { world } = this.#context.env
    const draws = this.#draws
    const lease = this.#newLease()
    const granted = await this.#ask({ type: 'lease-grant', lease, ttl: draws.pick([2, 4, 8]) })
    if (granted.type !== 'ok') return granted
    const name = draws.pick(LOCKS)
    const fromMs = world.nowMs
    const locked = await this.#ask({ type: 'lock', name, lease }, 6000)
    const { census } = this.#context.env
    if (locked.type !== 'ok' || locked.result.type !== 'lock') {
      const error = locked.type === 'unknown' ? locked.error : undefined
      if (error?.includes('session is expired') === true) census.count('lock lost with its lease')
      return locked
    }
    if (world.nowMs - fromMs > 200) census.count('lock waited for')
    for (let left = draws.below(4); left > 0; left--) {
      await world.sleep(draws.exponential(400))
      if (draws.chance(0.6)) await this.#ask({ type: 'lease-keep-alive', lease })
    }
    if (draws.chance(0.3)) return locked
    return this.#ask({ type: 'unlock', key: locked.result.key })
  }

  async #ask(
    request: Request,
    timeoutMs = this.#plan.timeoutMs,
    member = this.#member,
  ): Promise<Outcome> {
    const { recorder, env, isHealthy } = this.#context
    const wasUp = member.state === 'up'
    const { installs } = member
    const outcome = await recorder.perform(
      this.#name,
      this.#draws,
      member,
      isHealthy ? Math.max(timeoutMs, healthyTimeoutMs(request)) : timeoutMs,
      request,
    )
    this.#learn(request, outcome)
    // If a snapshot contained the entry, the member never learns the result of the request.
    const isPassedOver = member.installs > installs
    const isExcused = !wasUp || isPassedOver || request.type === 'lock'
    if (isHealthy && !isExcused && outcome.type === 'unknown') {
      const what = `${request.type} at ${member.name} was not answered (${outcome.error})`
      env.report('not-live', `${what}, although all faults were healed`)
    }
    return outcome
  }

  #onNoSpace(): void {
    const { census, plan, report } = this.#context.env
    census.count('refused for lack of space')
    this.#hadNoSpace = true
    if (plan.quotaBytes === 0) report('no-space', 'there is no quota')
  }

  #learn(request: Request, outcome: Outcome): void {
    const { census } = this.#context.env
    if (outcome.type === 'failed' && outcome.error === 'lease-not-found') {
      if (request.type !== 'lease-grant') census.tally('lease not found')
    }
    if (outcome.type === 'failed' && outcome.error === 'no-space') this.#onNoSpace()
    if (outcome.type !== 'ok') return
    const { result, revision } = outcome
    this.#context.highestRevision = Math.max(this.#context.highestRevision, revision)
    if (request.type === 'compact') {
      this.#context.compacted = Math.max(this.#context.compacted, request.revision)
    }
    if (result.type === 'txn' && !result.succeeded) census.count('txn that failed its compare')
    if (result.type === 'put' && this.#hadNoSpace) {
      this.#hadNoSpace = false
      census.count('put that found space again')
    }
    if (result.type === 'lease-keep-alive' && result.ttl > 0 && !this.#member.isLeader) {
      census.count('renewed at a follower')
    }
  }
}
