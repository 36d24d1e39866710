/**
 * catch-up: three members behind limited links, under writes that never pause. A follower is away
 * and returns, all members restart in turn, and a new one joins.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { SlowLink } from '../../test/support/processes/slow-link.ts'
import type { Options } from '../options.ts'
import { count, fixed, table } from '../report/table.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import { anonymousBytes } from '../servers/server-process.ts'
import type { ServerProcess, Target } from '../servers/server-process.ts'
import { Cgroups } from '../storm/cgroup.ts'
import { Cleanup } from '../storm/cleanup.ts'
import { Bystander, type Writes } from './bystander.ts'

export interface CatchUpSample extends Writes {
  readonly target: string
  readonly storeMegabytes: number
  readonly event: string
  /** Undefined if a member was not level in time. */
  readonly seconds: number | undefined
  readonly snapshots: number
  /** The peak of the own memory of the member that led at the start. */
  readonly leaderBytes: number
}

const POLL_MS = 250
const CALM_MS = 10_000
const APPLIED = 'etcd_server_proposals_applied_total'
const RECEIVED = 'etcd_network_snapshot_receive_success'

export async function benchCatchUp(
  targets: readonly Target[],
  options: Options,
): Promise<CatchUpSample[]> {
  const samples: CatchUpSample[] = []
  for (const megabytes of options.fillMegabytes) {
    for (const target of targets) {
      samples.push(...(await new CatchUpRun(target, megabytes, options).run()))
    }
  }
  return samples
}

class CatchUpRun {
  readonly #target: Target
  readonly #megabytes: number
  readonly #options: Options
  readonly #cleanup = new Cleanup()
  readonly #bystander: Bystander
  readonly #links: SlowLink[] = []
  readonly #samples: CatchUpSample[] = []
  #members: readonly ServerProcess[] = []
  #snapshots = 0

  constructor(target: Target, megabytes: number, options: Options) {
    this.#target = target
    this.#megabytes = megabytes
    this.#options = options
    this.#bystander = new Bystander(options.valueBytes)
  }

  async run(): Promise<CatchUpSample[]> {
    let cluster: ServerCluster | undefined
    try {
      cluster = await ServerCluster.start(this.#target, {
        nodes: 3,
        dataDir: this.#options.dataDir,
        commandOf: () => this.#limitedCommand(),
        newLink: () => this.#newLink(),
      })
      this.#members = cluster.members
      await this.#runEvents(cluster)
      return this.#samples
    } finally {
      this.#bystander.stop()
      await cluster?.stop()
      this.#cleanup.run()
    }
  }

  /** Stops at the first event after which a member stays behind. */
  async #runEvents(cluster: ServerCluster): Promise<void> {
    const leader = await cluster.leader()
    const away = cluster.members.find((member) => member !== leader)!
    await this.#bystander.use(leader)
    await this.#bystander.fill(this.#megabytes * 1e6)
    for (const member of cluster.members) await this.#untilLevel(member, leader)
    this.#limitLinks()
    this.#bystander.start(this.#options.rate)
    await sleep(CALM_MS)
    await this.#measure('calm', leader, () => sleep(CALM_MS, true))
    await away.end('SIGTERM')
    await sleep(this.#options.seconds * 1000)
    await away.respawn()
    if (!(await this.#measure('a follower returns', leader, () => this.#untilLevel(away, leader))))
      return
    if (!(await this.#measure('rolling restart', leader, () => this.#restartInTurn()))) return
    await sleep(CALM_MS)
    const successor = await cluster.leader()
    await this.#measure('a member joins', successor, () => this.#join(cluster, successor))
  }

  async #restartInTurn(): Promise<boolean> {
    for (const member of this.#members) {
      const other = this.#members.find((one) => one !== member)!
      await this.#bystander.use(other)
      await member.end('SIGTERM')
      await member.respawn()
      if (!(await this.#untilLevel(member, other))) return false
    }
    return true
  }

  async #join(cluster: ServerCluster, leader: ServerProcess): Promise<boolean> {
    const learner = await cluster.addLearner(leader)
    this.#limitLinks()
    return this.#untilLevel(learner, leader)
  }

  async #measure(
    event: string,
    leader: ServerProcess,
    happen: () => Promise<boolean>,
  ): Promise<boolean> {
    await this.#bystander.take()
    this.#snapshots = 0
    let leaderBytes = 0
    const sampler = setInterval(() => {
      if (leader.exit === undefined) leaderBytes = Math.max(leaderBytes, anonymousBytes(leader.pid))
    }, POLL_MS)
    const startMs = performance.now()
    const isLevel = await happen().finally(() => clearInterval(sampler))
    const sample = {
      target: this.#target.label,
      storeMegabytes: this.#megabytes,
      event,
      seconds: isLevel ? (performance.now() - startMs) / 1000 : undefined,
      snapshots: this.#snapshots,
      leaderBytes,
      ...(await this.#bystander.take()),
    }
    console.error(rowOf(sample).join('  '))
    this.#samples.push(sample)
    return isLevel
  }

  /** Returns whether the member came within one poll of the other, and counts its snapshots. */
  async #untilLevel(member: ServerProcess, other: ServerProcess): Promise<boolean> {
    const patienceMs = 1000 * (60 + (3 * this.#megabytes) / this.#options.linkMegabytes)
    const endMs = performance.now() + patienceMs
    let isLevel = false
    while (!isLevel && performance.now() < endMs) {
      const exited = this.#members.find(({ exit }) => exit !== undefined)
      if (exited !== undefined)
        throw new Error(`a member exited with ${exited.exit}:\n${exited.log}`)
      // The other is asked only once the member serves, so that polling costs the bystander little.
      const wanted = (await metric(member, APPLIED)) > 0 ? await metric(other, APPLIED) : NaN
      await sleep(POLL_MS)
      isLevel = (await metric(member, APPLIED)) >= wanted
    }
    if (!isLevel) console.error(`a member stays behind; its log ends with:\n${member.log}`)
    this.#snapshots += await metric(member, RECEIVED)
    return isLevel
  }

  #newLink(): SlowLink {
    const link = new SlowLink()
    this.#links.push(link)
    return link
  }

  #limitLinks(): void {
    for (const link of this.#links) link.bytesPerSecond = this.#options.linkMegabytes * 1e6
  }

  /** etcd has no budget, and gets no limit. */
  #limitedCommand(): readonly string[] {
    const { kind, command } = this.#target
    if (kind === 'etcd') return command
    const groups = new Cgroups(this.#cleanup)
    return groups.around([...command, ...groups.limitMemoryOrFlags(this.#options.memoryMib)])
  }
}

/** Returns the sum over all labels, or NaN if the member does not respond. */
async function metric({ host, port }: ServerProcess, name: string): Promise<number> {
  try {
    const response = await fetch(`http://${host}:${port}/metrics`, {
      signal: AbortSignal.timeout(1000),
    })
    const lines = (await response.text()).matchAll(
      new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'),
    )
    return response.ok ? [...lines].reduce((sum, [, value]) => sum + Number(value), 0) : NaN
  } catch {
    return NaN
  }
}

function rowOf(sample: CatchUpSample): string[] {
  return [
    sample.event,
    sample.target,
    count(sample.storeMegabytes),
    sample.seconds === undefined ? 'never' : fixed(sample.seconds, 1),
    Number.isNaN(sample.snapshots) ? 'unknown' : count(sample.snapshots),
    count(sample.leaderBytes / 2 ** 20),
    fixed(sample.p99Ms, 1),
    count(sample.failed),
  ]
}

export function catchUpTable(samples: readonly CatchUpSample[]): string {
  const heads = [
    'event',
    'server',
    'store MB',
    'seconds',
    'snapshots',
    'leader MiB',
    'put p99 ms',
    'failed puts',
  ]
  return table(heads, samples.map(rowOf), { names: 2 })
}
