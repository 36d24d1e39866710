/**
 * Several clients contend for one lock under partitions, kills and changes of leader. Leases last
 * for hours, and the test moves the clocks of the clients and of the cluster together, so the
 * machine's speed cannot expire one.
 */

import { expect, onTestFinished, test } from 'vitest'
import type { Client, HeldLock } from '../../../src/client.ts'
import { startCluster, type Cluster, type Member } from '../../../src/embed.ts'
import { deferred } from '../../support/deferred.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { until } from '../../support/until.ts'
import { ManualAlarmClock } from '../time/manual-clock.ts'
import { aborted, codeOf, open, ttl } from './support.ts'

const FAULTS = [
  'isolate holder',
  'kill holder',
  'isolate leader',
  'kill leader',
  'release',
] as const
const STEP_MS = (ttl * 1000) / 5

interface Term extends HeldLock {
  readonly member: Member
  readonly finish: () => void
}

class Contest {
  readonly terms: Term[] = []
  readonly violations: string[] = []
  readonly #cluster: Cluster
  readonly #clock = new ManualAlarmClock()
  readonly #clockRate: number
  #writer: Client | undefined

  /** With a `clockRate` below 1, the clients abort late. */
  constructor(cluster: Cluster, clockRate: number) {
    this.#cluster = cluster
    this.#clockRate = clockRate
  }

  /** Each client knows one member, so that a fault of that member cuts it off. */
  async start(): Promise<void> {
    for (const member of this.#cluster.members) {
      const options = { endpoints: member.endpoints, timeoutMs: 1000 }
      const db = await until('a connection', () => open(options, this.#clock))
      void this.#contend(db, member)
    }
    const options = { endpoints: this.#cluster.endpoints, timeoutMs: 1000 }
    this.#writer = await until('a connection', () => open(options))
    await until('the first holder', () => this.#holder())
  }

  async inflict(fault: (typeof FAULTS)[number]): Promise<void> {
    const cluster = this.#cluster
    const holder = await until('a holder', async () => this.#holder() ?? (await this.#step()))
    const count = this.terms.length
    const victim = fault.endsWith('holder') ? holder.member : await cluster.leader()
    if (fault.startsWith('isolate')) cluster.partition([victim])
    if (fault.startsWith('kill')) await victim.kill()
    await cluster.leader()
    // A holder that is cut off works on until its signal stops it.
    if (fault === 'release' || victim !== holder.member) holder.finish()
    await until('the next holder', async () => this.terms.length > count || (await this.#step()))
    cluster.heal()
    if (fault.startsWith('kill')) await victim.restart()
  }

  #holder(): Term | undefined {
    return this.terms.findLast(({ signal }) => !signal.aborted)
  }

  /** Both clocks move in one turn. The writes pace the steps, so that clients can keep up. */
  async #step(): Promise<undefined> {
    const settled = this.#cluster.advance(STEP_MS)
    this.#clock.advance(STEP_MS * this.#clockRate)
    await settled
    for (const key of ['a', 'b', 'c']) await until('a write', () => this.#writer?.put(key, ''))
    return undefined
  }

  async #contend(db: Client, member: Member): Promise<void> {
    for (;;) {
      const code = await codeOf(db.withLock('/lock', (lock) => this.#work(lock, member), { ttl }))
      if (code === 'ok' || code === 'ERR_LOCK_LOST') continue
      if (code !== 'ERR_CLOSED') this.violations.push(code)
      return
    }
  }

  #work(lock: HeldLock, member: Member): Promise<void> {
    if (this.#holder() !== undefined) this.violations.push('two holders')
    if (lock.token <= (this.terms.at(-1)?.token ?? 0)) this.violations.push('a token did not rise')
    const done = deferred()
    this.terms.push({ ...lock, member, finish: done.resolve })
    return Promise.race([done.promise, aborted(lock.signal)])
  }
}

async function setUp(clockRate: number): Promise<{ cluster: Cluster; contest: Contest }> {
  const cluster = await startCluster(3)
  onTestFinished(() => cluster.stop())
  const contest = new Contest(cluster, clockRate)
  await contest.start()
  return { cluster, contest }
}

test(`holders never overlap, tokens rise, and a watch has no gap (seed ${TEST_SEED})`, async () => {
  const { cluster, contest } = await setUp(1)
  const observer = await open({ endpoints: cluster.endpoints })
  const revisions: number[] = []
  const watch = async (): Promise<void> => {
    for await (const { revision } of observer.watch('', { prefix: true, after: 1 })) {
      revisions.push(revision)
    }
  }
  void codeOf(watch())
  const random = new SeededRandom(TEST_SEED)
  const faults = Array.from({ length: 2 * TEST_FACTOR }, () => FAULTS).flat()
  while (faults.length > 0) await contest.inflict(faults.splice(random.below(faults.length), 1)[0]!)
  expect(contest.violations).toEqual([])
  const { revision } = await observer.list('')
  await expect.poll(() => revisions.at(-1)).toBeGreaterThanOrEqual(revision)
  // Every revision changes exactly one key.
  expect(revisions).toEqual(revisions.map((_, i) => i + 2))
})

test('the check finds two holders when the abort comes late', async () => {
  const { contest } = await setUp(0)
  await contest.inflict('isolate holder')
  expect(contest.violations).toContain('two holders')
})
