/**
 * The profile `overload`: one kind of pressure after another, in a cluster without other faults. A
 * bystander renews a short lease throughout, and must never lose it.
 */

import { keepAlive } from '../../server/support/client.ts'
import type { TestServer } from '../../server/support/test-server.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import type { Outcome, Request } from '../check/history.ts'
import { ask } from '../clients/client.ts'
import type { SimMember } from '../world/member.ts'
import type { ClientContext } from '../clients/workload.ts'

/** The members' limit on unwritten bytes in this profile. */
export const OVERLOAD_UNWRITTEN_BYTES = 8000

const RENEWED = 8n
const ABANDONED = 9n
const TTL_S = 3
const BACKLOG = 1200
const BACKLOG_FIRST_ID = 1_000_000_000
/** Outlasts every pause. */
const TIMEOUT_MS = 30_000

export class Overload {
  readonly #context: ClientContext
  readonly #env: ClientContext['env']
  readonly #draws: SeededRandom
  #puts = 0
  #isOver = false

  constructor(context: ClientContext) {
    this.#context = context
    this.#env = context.env
    this.#draws = new SeededRandom(context.env.plan.seed, 'overload')
  }

  async run(): Promise<void> {
    await this.#perform(this.#leader, { type: 'lease-grant', lease: RENEWED, ttl: TTL_S })
    const renewing = this.#renew()
    await this.#keepsLeader('pauses of all members', () => this.#pauses())
    await this.#keepsLeader('a backlog of expired leases', () => this.#backlog())
    await this.#keepsLeader('slow logs of the followers', () => this.#slowFollowers())
    await this.#slowStateOfAll()
    await this.#slowLeader()
    await this.#lostEntries()
    this.#isOver = true
    await renewing
  }

  get #leader(): SimMember {
    const { members } = this.#context
    return members.find(({ isLeader }) => isLeader) ?? members[0]!
  }

  get #followers(): SimMember[] {
    return this.#context.members.filter(({ isLeader }) => !isLeader)
  }

  #perform(member: SimMember, request: Request): Promise<Outcome> {
    return this.#context.recorder.perform('overload', this.#draws, member, TIMEOUT_MS, request)
  }

  #put(member: SimMember): Promise<Outcome> {
    const value = `overload ${++this.#puts}`.padEnd(400, '.')
    return this.#perform(member, { type: 'put', key: 'k0', value })
  }

  async #renew(): Promise<void> {
    while (!this.#isOver) {
      const member = this.#draws.pick(this.#context.members)
      const outcome = await this.#perform(member, { type: 'lease-keep-alive', lease: RENEWED })
      if (outcome.type !== 'ok') continue
      if (ttlOf(outcome) === 0) this.#env.report('lease-lost', 'a renewed lease has expired')
      await this.#env.world.sleep((TTL_S * 1000) / 3)
    }
  }

  async #keepsLeader(pressure: string, apply: () => Promise<void>): Promise<void> {
    const term = this.#leader.status?.term
    await apply()
    await this.#env.world.sleep(2000)
    if (this.#context.members.every(({ status }) => status?.term === term)) return
    this.#env.report('needless-election', `the leader changed during ${pressure}`)
  }

  /** The members run for under a third of a second at a time, and must still expire a lease. */
  async #pauses(): Promise<void> {
    const { world, report } = this.#env
    await this.#perform(this.#leader, { type: 'lease-grant', lease: ABANDONED, ttl: TTL_S })
    for (let i = 0; i < 8; i++) {
      for (const member of this.#context.members) member.pause()
      await world.sleep(this.#draws.between(4000, 9000))
      for (const member of this.#context.members) member.resume()
      await world.sleep(300)
    }
    if (this.#leader.applier?.leases.has(ABANDONED) === true) {
      report('lease-late', 'repeated pauses keep a lease that nobody renews')
    }
  }

  /** These leases have no keys, so the history can do without them. */
  async #backlog(): Promise<void> {
    const { world, report } = this.#env
    const leader = this.#leader
    const ids = Array.from({ length: BACKLOG }, (_, i) => BACKLOG_FIRST_ID + i)
    const [first, last] = [BACKLOG_FIRST_ID - 1, BACKLOG_FIRST_ID + BACKLOG]
    const exists = (id: number): boolean => leader.applier?.leases.has(BigInt(id)) === true
    const call = (run: (test: TestServer) => Promise<object>): Promise<unknown> =>
      ask(this.#env, this.#draws, leader, TIMEOUT_MS, run)
    for (const group of [[first], ids, [last]]) {
      const requests = group.map((id) => ({ id: BigInt(id), ttl: 2 }))
      await call((test) => Promise.all(requests.map((one) => test.call('Lease.LeaseGrant', one))))
    }
    // All expire during the stall, in which the revocation of the first is already in flight.
    await world.sleep(1700)
    for (const member of this.#context.members) member.stall('log', 800)
    await world.sleep(600)
    let firstTtl = 0
    void call(async (test) => ({ ttl: (firstTtl = await keepAlive({ test }, first)) }))
    await call(async (test) => {
      await keepAlive({ test }, last)
      if (!ids.some(exists)) report('lease-held-up', 'a late renewal waited for the whole backlog')
      return {}
    })
    await world.sleep(500)
    if (firstTtl > 0 && !exists(first))
      report('lease-early', 'a lease ends right after its renewal')
  }

  async #slowFollowers(): Promise<void> {
    for (const member of this.#followers) member.stall('log', 6000)
    await this.#put(this.#leader)
    await this.#env.world.sleep(1000)
  }

  /** Writes at every member for longer than it takes to notice a slow disk. */
  async #slowState(slow: readonly SimMember[]): Promise<void> {
    const { world, report } = this.#env
    const { members } = this.#context
    for (const member of slow) member.stall('state', 12_000)
    for (let i = 0; i < 120; i++) {
      // A transfer that never completes leaves the term unchanged, but still holds up writes.
      const successor = slow.find(({ id }) => id === this.#leader.status?.leadTransferee)
      if (successor !== undefined) {
        report('needless-election', `the leader hands over to ${successor.name}, which is slow`)
      }
      void this.#put(this.#draws.pick(members))
      await world.sleep(100)
      for (const { name, unwrittenBytes } of slow) {
        if (unwrittenBytes <= 2 * OVERLOAD_UNWRITTEN_BYTES) continue
        report('unwritten-unbounded', `${name} has ${unwrittenBytes} unwritten bytes`)
      }
    }
  }

  /** The disks recover moments apart, so the leader may then hand over, but only once. */
  async #slowStateOfAll(): Promise<void> {
    const { world, report } = this.#env
    const { members } = this.#context
    const term = this.#leader.status?.term ?? 0
    const elections = (): number =>
      Math.max(...members.map(({ status }) => status?.term ?? 0)) - term
    await this.#slowState(members)
    if (elections() > 0) report('needless-election', 'the leader changed during slow state disks')
    await world.sleep(5000)
    if (elections() > 1)
      report('needless-election', 'the leadership circles after slow state disks')
  }

  async #slowLeader(): Promise<void> {
    const leader = this.#leader
    await this.#slowState([leader])
    await this.#env.world.sleep(3000)
    if (leader.isLeader) this.#env.report('not-live', 'a leader with a slow state disk stays')
  }

  async #lostEntries(): Promise<void> {
    const { world, network, report } = this.#env
    const leader = this.#leader
    network.setDropped(leader.id, 'entries', true)
    void this.#put(leader)
    await world.sleep(9000)
    if (leader.isLeader) report('not-live', 'a leader whose entries are lost stays')
    network.setDropped(leader.id, 'entries', false)
    await world.sleep(3000)
  }
}

function ttlOf({ result }: Extract<Outcome, { type: 'ok' }>): number | undefined {
  return 'ttl' in result ? result.ttl : undefined
}
