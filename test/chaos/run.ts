/**
 * One run: loads a cluster of real processes, injects and undoes faults, continues the load for a
 * while, and reads the members' final states.
 *
 *     start ─► load ─► fault (and soon another) ─► service ─► undo ─► service ─► stop ─► check
 *              └ the run counts only with enough responses in the second before the fault
 */

import { setTimeout as elapse } from 'node:timers/promises'
import type { History } from '../sim/check/history.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { SeededRandom } from '../support/seeded-random.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'
import { writeBallast } from './edge/ballast.ts'
import { complaints, finalHistory, historySoFar } from './final-states.ts'
import { Referee, type AppliedFault } from './laws/referee.ts'
import { Load } from './load.ts'
import { logFlags } from './log-flags.ts'
import type { Fault } from './ports.ts'
import { Recorder } from './recorder.ts'
import { ChaosSite } from './site.ts'
import { withSubjectWrites } from './subjects/subject-writes.ts'
import { judgeRun, type RunJudgement } from './verdict.ts'
import { WatchRecorder } from './watch-recorder.ts'

export interface RunPlan {
  readonly faults: readonly Fault[]
  readonly nodes: number
  readonly seed: number
  /** The number of responses that a valid run needs in the second before the fault. */
  readonly minLoad: number
  /** How long the load continues after the recovery. Defaults to 1000. */
  readonly afterMs?: number
  /** The time that the laws allow for a service or an exit. Defaults to the tests' patience. */
  readonly boundMs?: number
  /** Runs a program, commands and a standby beside the load. */
  readonly hasSubjects?: boolean
  /** Undoes the faults on time, without demanding service first, so that they can be short. */
  readonly isBrief?: boolean
}

export interface RunResult {
  readonly name: string
  readonly nodes: number
  readonly seed: number
  readonly flags: readonly string[]
  /** The load before the fault was too low. The run is still checked, but proves nothing. */
  readonly isInvalid: boolean
  readonly loadBefore: number
  readonly operations: number
  readonly acknowledged: number
  readonly unknown: number
  readonly watchEvents: number
  /** The longest time without an acknowledged write, from the first fault to the end. */
  readonly longestGapMs: number
  readonly tookMs: number
  readonly judgement: RunJudgement
  readonly history: History
  readonly timeline: readonly string[]
  readonly logs: ReadonlyMap<string, string>
}

const CLIENTS = 60
const PER_SECOND = 900
const WARM_UP_WRITES = 50
const WARM_UP_MS = 1000
const WARM_UP_MOST_MS = 4000
/** The load keeps its full rate for this long after the faults begin, and after they end. */
const BUSY_MS = 5000
const FAULT_MS = [1000, 2500] as const

/** The share of runs that use only single-key calls, so that the search can check them. */
const PLAIN = 0.4

const CHECKPOINTS = [
  { interval: 200, kept: 50 },
  { interval: 2000, kept: 500 },
  { interval: 10_000, kept: 5000 },
] as const

export async function runOnce(plan: RunPlan): Promise<RunResult> {
  const bed = new TestBed()
  try {
    return await new Run(plan, bed).run()
  } finally {
    await bed.cleanUp()
  }
}

export function nameOf(faults: readonly Fault[]): string {
  return faults.length === 0 ? 'nothing' : faults.map(({ name }) => name).join(' + ')
}

class Run {
  readonly #plan: RunPlan
  readonly #bed: TestBed
  readonly #recorder = new Recorder()
  readonly #watches: WatchRecorder
  readonly #timeline: string[] = []
  readonly #problems: string[] = []
  readonly #flags: readonly string[]
  readonly #isPlain: boolean
  #faultedAt = 0
  #wellAt = 0
  #gapMs = 0

  constructor(plan: RunPlan, bed: TestBed) {
    this.#plan = plan
    this.#bed = bed
    this.#isPlain =
      plan.faults.some(({ rig }) => rig?.hasPlainLoad) ||
      new SeededRandom(plan.seed, 'profile').chance(PLAIN)
    this.#watches = new WatchRecorder(this.#recorder)
    const isGiven = plan.faults.some(({ rig }) => rig?.flags?.includes('--snapshot-count'))
    this.#flags = isGiven ? [] : logFlags(plan.seed, CHECKPOINTS)
  }

  async run(): Promise<RunResult> {
    const { faults, nodes, seed, minLoad } = this.#plan
    const startedAt = performance.now()
    const site = await ChaosSite.start({
      bed: this.#bed,
      nodes,
      recorder: this.#recorder,
      watchedRevision: () => this.#watches.watchedRevision,
      flags: this.#flags,
      rigs: faults.flatMap(({ rig = {} }) => [rig]),
      note: (text) => this.#note(text),
    })
    let history: History
    let loadBefore = 0
    const logs = new Map<string, string>()
    const { mustBeCaught, boundMs = this.#plan.boundMs ?? PATIENCE_MS } = faults[0] ?? {}
    const referee = new Referee(site, this.#watches, { seed, boundMs })
    const { cluster } = site
    this.#watches.follow(cluster.members)
    const load = new Load({
      seed,
      clients: CLIENTS,
      perSecond: PER_SECOND,
      recorder: this.#recorder,
      members: () => cluster.members,
      identity: () => site.worker,
      watchedRevision: () => site.watchedRevision,
      isPlain: this.#isPlain,
    })
    try {
      load.calmDownIn(0)
      // Subjects cannot follow a cluster that has lost writes.
      if (this.#plan.hasSubjects && mustBeCaught !== 'lost-write') await site.subjects.start()
      await referee.beforeFaults()
      // The standby's first copy would move the ballast into a table.
      if (faults.some(({ rig }) => rig?.hasBallast)) await writeBallast(site)
      load.calmDownIn(Infinity)
      loadBefore = await this.#warmUp()
      await this.#disturb(site, referee, load).catch((error: unknown) => {
        this.#problems.push(`the faults did not finish: ${String(error)}`)
      })
      await load.end()
      history = withSubjectWrites(await this.#finish(site, referee))
    } finally {
      await Promise.all([load.end(), this.#watches.end()])
      for (const member of site.cluster.everyone) logs.set(member.name, member.log)
      for (const { name, output } of site.subjects.all) logs.set(name.replaceAll(' ', '-'), output)
      await site.end()
    }
    const isInvalid = loadBefore < minLoad
    const judgement = judgeRun(history, [...referee.breaches, ...this.#problems], {
      wellAt: this.#wellAt,
      mustBeCaught,
    })
    const events = history.watches.flatMap(({ responses }) => responses)
    return {
      name: nameOf(faults),
      nodes,
      seed,
      flags: this.#flags,
      isInvalid,
      loadBefore,
      ...this.#recorder.counts,
      watchEvents: events.reduce((sum, { events: some = [] }) => sum + some.length, 0),
      longestGapMs: this.#gapMs,
      tookMs: performance.now() - startedAt,
      judgement,
      history,
      timeline: this.#timeline,
      logs,
    }
  }

  #note(text: string): void {
    this.#timeline.push(`${this.#recorder.now.toFixed(0).padStart(8)}  ${text}`)
  }

  /** Waits until the load is high enough, or seems unlikely to get there. */
  async #warmUp(): Promise<number> {
    // A fault needs writes to lose, however busy the machine is.
    await until('the first writes', () => this.#recorder.counts.acknowledged >= WARM_UP_WRITES)
    const endAt = this.#recorder.now + WARM_UP_MOST_MS
    await elapse(WARM_UP_MS)
    while (this.#recorder.rate < this.#plan.minLoad && this.#recorder.now < endAt) await elapse(50)
    this.#note(`${this.#recorder.rate} responses in the second before the fault`)
    return this.#recorder.rate
  }

  async #disturb(site: ChaosSite, referee: Referee, load: Load): Promise<void> {
    const { faults, seed, isBrief = false } = this.#plan
    this.#faultedAt = this.#recorder.now
    const applied = await this.#apply(site)
    load.calmDownIn(BUSY_MS)
    const draws = new SeededRandom(seed, 'duration')
    const lasted = elapse(draws.between(...longest(faults)))
    if (isBrief) await lasted
    else await referee.duringFaults(applied, lasted)
    referee.checkExits(applied)
    load.calmDownIn(BUSY_MS)
    const early = applied.filter(({ fault }) => !fault.finishesLast && !fault.outlastsRecovery)
    this.#note(`undo ${nameOf(early.map(({ fault }) => fault))}`)
    // Undoes these concurrently, because one may need what another holds back.
    await Promise.all(early.map(async ({ undo }) => await undo()))
    referee.checkExits(applied)
    await site.repair()
    // Newest first, because a membership change needs the members that later faults damaged.
    await this.#finishEach(applied.filter(({ fault }) => fault.finishesLast).reverse())
    await site.repair()
    this.#watches.follow(site.cluster.members)
    await referee.afterRepair()
    await site.cluster.ready()
    this.#wellAt = this.#recorder.now
    this.#note('every member answers')
    await this.#finishEach(applied.filter(({ fault }) => fault.outlastsRecovery))
    load.calmDownIn(Infinity)
    await elapse(this.#plan.afterMs ?? 1000)
    this.#gapMs = this.#recorder.longestGapMs(this.#faultedAt, this.#recorder.now)
    referee.checkExits(applied)
  }

  async #apply(site: ChaosSite): Promise<AppliedFault[]> {
    const { faults, seed } = this.#plan
    const applied: AppliedFault[] = []
    for (const [n, fault] of faults.entries()) {
      const draws = new SeededRandom(seed, `${fault.name} ${n}`)
      if (n > 0) await elapse(draws.between(0, 500))
      this.#note(`${fault.name} …`)
      applied.push({ fault, ...(await fault.apply(site, draws)) })
      this.#note(`${fault.name} is in effect`)
      this.#watches.follow(site.cluster.members)
    }
    return applied
  }

  async #finishEach(applied: readonly AppliedFault[]): Promise<void> {
    for (const { fault, undo } of applied) {
      this.#note(`finish ${fault.name}`)
      await undo()
    }
  }

  async #finish({ cluster }: ChaosSite, referee: Referee): Promise<History> {
    // After a disk fault, members may report errors.
    const mayDamage = this.#plan.faults.some(({ endsProcesses }) => endsProcesses === true)
    try {
      this.#note('the load has ended')
      await referee.endSubjects()
      const history = await finalHistory(cluster, this.#recorder, this.#watches)
      if (!mayDamage) this.#problems.push(...(await complaints(cluster)))
      await this.#watches.end()
      await referee.endMembers()
      return history
    } catch (error) {
      this.#problems.push(`the run did not finish: ${String(error)}`)
      return historySoFar(this.#recorder, this.#watches)
    }
  }
}

function longest(faults: readonly Fault[]): readonly [number, number] {
  const all = faults.map(({ lastsMs }) => lastsMs ?? FAULT_MS)
  return [Math.max(0, ...all.map(([least]) => least)), Math.max(0, ...all.map(([, most]) => most))]
}
