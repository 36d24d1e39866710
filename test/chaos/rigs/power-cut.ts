/**
 * A chain of power cuts. A cluster under load on ext4 images repeatedly loses power, and restarts
 * from what was on its disks. The same clients record one history throughout.
 *
 *     load ─► stop all ─► copy the images ─► kill all ─► mount the copies ─► start ─► load …
 *
 * After each cut, no member may respond with a revision below an acknowledged one. After the last
 * cut, the whole history is checked by revision order. It has too many unanswered calls for a
 * search.
 */

import { join } from 'node:path'
import { setTimeout as elapse } from 'node:timers/promises'
import { judge } from '../../sim/check/judge.ts'
import type { Violation } from '../../sim/check/violation.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import {
  freePorts,
  type ClusterOptions,
  type Ports,
  type ProcessCluster,
} from '../../support/processes/cluster.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'
import { finalHistory } from '../final-states.ts'
import { Load } from '../load.ts'
import { logFlags } from '../log-flags.ts'
import { Recorder } from '../recorder.ts'
import { WatchRecorder } from '../watch-recorder.ts'
import { killAll, serversIn, stopAll } from './server-processes.ts'
import { shell } from './shell.ts'
import { withoutSync } from './strace.ts'
import { Ext4Volume } from './volumes.ts'

export interface ChainPlan {
  readonly seed: number
  readonly nodes: number
  readonly cuts: number
  /** The negative control: syncs do nothing. */
  readonly isWithoutSync?: boolean
}

/** The moments at which power is cut. */
export const MOMENTS = [
  /** Under ordinary load. */
  'load',
  /** On one member only, while the others keep running. */
  'one',
  /** During the very first start. */
  'first-start',
  /** During the start after a cut. */
  'start',
  /** While a member that was down catches up, from the log or from a snapshot. */
  'catching-up',
] as const

export type Moment = (typeof MOMENTS)[number]

export interface ChainResult {
  readonly cuts: ReadonlyMap<Moment, number>
  /** The mean time from the stop until all members respond again. */
  readonly msPerCut: number
  readonly operations: number
  readonly acknowledged: number
  readonly isLost: boolean
  readonly violations: readonly Violation[]
  readonly problems: readonly string[]
  readonly timeline: readonly string[]
  readonly log: string
}

const CLIENTS = 8
const ACKNOWLEDGED_LEAST = 50
const PER_SECOND = 1000
const READY_MS = 60_000
const CHECKPOINTS = [
  { interval: 60, kept: 10 },
  { interval: 300, kept: 50 },
  { interval: 10_000, kept: 5000 },
] as const

export async function cutChain(plan: ChainPlan): Promise<ChainResult> {
  const bed = new TestBed()
  const chain = new Chain(plan, bed)
  try {
    return await chain.run()
  } finally {
    await chain.end()
    await bed.cleanUp()
  }
}

class Chain {
  readonly #plan: ChainPlan
  readonly #bed: TestBed
  readonly #draws: SeededRandom
  readonly #recorder = new Recorder()
  readonly #watches = new WatchRecorder(this.#recorder)
  readonly #volumes: Ext4Volume[] = []
  readonly #cuts = new Map<Moment, number>()
  readonly #problems: string[] = []
  readonly #timeline: string[] = []
  #cluster: ProcessCluster | undefined
  #load: Load | undefined
  #ports: Ports[] = []
  #spentMs = 0
  #isEnding = false

  constructor(plan: ChainPlan, bed: TestBed) {
    this.#plan = plan
    this.#bed = bed
    this.#draws = new SeededRandom(plan.seed, 'power cuts')
  }

  async run(): Promise<ChainResult> {
    const { nodes, cuts, isWithoutSync = false } = this.#plan
    for (let n = 1; n <= nodes; n++) {
      this.#volumes.push(await Ext4Volume.make(`m${n}`, this.#draws.chance(0.5)))
      this.#ports.push(await freePorts())
    }
    if (!isWithoutSync && this.#draws.chance(0.7)) await this.#cutFirstStart()
    const cluster = await this.#bed.startCluster(this.#options())
    this.#cluster = cluster
    // The control should lose acknowledged writes, not the whole data directory.
    if (isWithoutSync) await this.#syncAll()
    this.#watches.follow(cluster.members)
    this.#load = new Load({
      seed: this.#plan.seed,
      clients: CLIENTS,
      perSecond: PER_SECOND,
      recorder: this.#recorder,
      identity: () => ({}),
      members: () => cluster.members,
      watchedRevision: () => this.#watches.watchedRevision,
      isPlain: false,
    })
    while (this.#cutCount < cuts && this.#problems.length === 0) await this.#cutOnce(cluster)
    await this.#load.end()
    return this.#result(await this.#judge(cluster))
  }

  async end(): Promise<void> {
    this.#isEnding = true
    if (this.#load !== undefined) await this.#load.end()
    await this.#watches.end()
    await this.#cluster?.killAll()
    for (const { path } of this.#volumes) await killAll(await serversIn(path))
    for (const volume of this.#volumes) await volume.dispose()
  }

  get #cutCount(): number {
    return [...this.#cuts.values()].reduce((sum, count) => sum + count, 0)
  }

  #options(): ClusterOptions {
    const { nodes, isWithoutSync = false, seed } = this.#plan
    const flags = logFlags(seed, CHECKPOINTS)
    return {
      size: nodes,
      // The log uses synchronous writes, which strace cannot disable.
      args: isWithoutSync ? [...flags, '--unsafe-no-fsync'] : flags,
      ports: this.#ports,
      dataDirectoryOf: (name) => join(this.#volumes[Number(name.slice(1)) - 1]!.path, name),
      ...(isWithoutSync && { commandOf: (_name, command) => withoutSync(command) }),
    }
  }

  /** Nothing was acknowledged, so the cluster only has to start afterwards. */
  async #cutFirstStart(): Promise<void> {
    const options = this.#options()
    const starting = this.#bed.startCluster(options).then(
      async (cluster) => await cluster.killAll(),
      () => undefined,
    )
    await elapse(this.#draws.between(50, 900))
    this.#count('first-start')
    await this.#cut(this.#volumes)
    await starting
  }

  async #cutOnce(cluster: ProcessCluster): Promise<void> {
    const { nodes, isWithoutSync = false } = this.#plan
    const drawn = this.#draws.weighted<Moment>({
      load: 6,
      start: 2,
      one: nodes > 1 ? 3 : 0,
      'catching-up': nodes > 1 ? 4 : 0,
      'first-start': 0,
    })
    const moment = isWithoutSync ? 'load' : drawn
    this.#count(moment)
    this.#note(`cut: ${moment}`)
    const isLateWriteBack = !isWithoutSync && this.#draws.chance(0.5)
    const writingBack = new AbortController()
    const done = isLateWriteBack ? this.#writeBack(writingBack.signal) : Promise.resolve()
    await this.#lead(moment, cluster)
    writingBack.abort()
    await done
    const startedAt = performance.now()
    const volumes = moment === 'one' ? [this.#draws.pick(this.#volumes)] : this.#volumes
    await this.#cut(volumes)
    await this.#startAgain(cluster, volumes)
    if (moment === 'start') {
      await elapse(this.#draws.between(0, 500))
      await this.#cut(this.#volumes)
      await this.#startAgain(cluster, this.#volumes)
    }
    await this.#recovered(cluster)
    this.#spentMs += performance.now() - startedAt
  }

  /** Runs the activity that leads up to the power cut. */
  async #lead(moment: Moment, cluster: ProcessCluster): Promise<void> {
    await elapse(this.#draws.between(20, 350))
    // A control that had nothing to lose proves nothing.
    const least = this.#plan.isWithoutSync === true ? ACKNOWLEDGED_LEAST : 0
    await until(
      'acknowledged writes',
      () => (this.#recorder.counts.acknowledged >= least ? true : undefined),
      READY_MS,
    )
    if (moment !== 'catching-up') return
    const away = this.#draws.pick(cluster.members)
    await away.kill9()
    await elapse(this.#draws.between(300, 1800))
    away.relaunch()
    await elapse(this.#draws.between(250, 1000))
  }

  async #writeBack(signal: AbortSignal): Promise<void> {
    const draws = new SeededRandom(this.#plan.seed, `write back ${this.#cutCount}`)
    while (!signal.aborted && !this.#isEnding) {
      await draws.pick(this.#volumes).writeSomethingBack(draws)
      await elapse(draws.between(0, 20))
    }
  }

  async #cut(volumes: readonly Ext4Volume[]): Promise<void> {
    const pids = (await Promise.all(volumes.map(async ({ path }) => await serversIn(path)))).flat()
    await stopAll(pids)
    await Promise.all(volumes.map(async (volume) => await volume.keep()))
    await killAll(pids)
    for (const volume of volumes) await volume.goBack()
  }

  async #startAgain(cluster: ProcessCluster, volumes: readonly Ext4Volume[]): Promise<void> {
    for (const member of this.#membersOn(cluster, volumes)) {
      await member.kill9()
      member.relaunch()
    }
  }

  #membersOn(cluster: ProcessCluster, volumes: readonly Ext4Volume[]): readonly ClusterMember[] {
    return cluster.members.filter(({ dataDirectory }) =>
      volumes.some(({ path }) => dataDirectory.startsWith(`${path}/`)),
    )
  }

  /** Checks that every member responds with at least the acknowledged revision. */
  async #recovered(cluster: ProcessCluster): Promise<void> {
    const known = this.#recorder.highestRevision
    try {
      await cluster.ready(READY_MS)
      for (const member of cluster.members) {
        const { revision } = await until('a status', async () => await member.status(), READY_MS)
        if (revision >= known) continue
        this.#problems.push(`${member.name} is at revision ${revision}, ${known} was acknowledged`)
      }
    } catch (error) {
      this.#problems.push(`the cluster did not come back: ${String(error)}`)
    }
  }

  async #syncAll(): Promise<void> {
    for (const { path } of this.#volumes) await shell('sync', '--file-system', path)
  }

  async #judge(cluster: ProcessCluster): Promise<readonly Violation[]> {
    if (this.#plan.isWithoutSync === true && this.#problems.length > 0) return []
    try {
      const history = await finalHistory(cluster, this.#recorder, this.#watches)
      const leases = { clockRateError: 0.01 }
      const options = { converged: true, requireWriteLog: true, leases, search: 'none' } as const
      return judge(history, options).violations
    } catch (error) {
      this.#problems.push(`the run did not finish: ${String(error)}`)
      return []
    }
  }

  #result(violations: readonly Violation[]): ChainResult {
    return {
      cuts: this.#cuts,
      msPerCut: this.#spentMs / Math.max(1, this.#cutCount - (this.#cuts.get('first-start') ?? 0)),
      ...this.#recorder.counts,
      isLost: this.#problems.length > 0 || violations.length > 0,
      violations,
      problems: this.#problems,
      timeline: this.#timeline,
      log: this.#cluster?.log ?? '',
    }
  }

  #count(moment: Moment): void {
    this.#cuts.set(moment, (this.#cuts.get(moment) ?? 0) + 1)
  }

  #note(text: string): void {
    this.#timeline.push(`${this.#recorder.now.toFixed(0).padStart(8)}  ${text}`)
  }
}
