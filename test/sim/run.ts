/**
 * Runs one schedule, from its plan to its verdict.
 *
 *     0            duration                settled              +5 s        +14 s
 *     ├───── faults ─────┤─ everything is healed ─┤─ calls must be answered ─┤─ leases end ─┤
 */

import { Census } from './report/census.ts'
import { checkHistory } from './check/check-history.ts'
import type { FinalState, History } from './check/history.ts'
import { report as reportOf } from './check/report.ts'
import { searchLinearization } from './check/search.ts'
import type { Violation } from './check/violation.ts'
import { Recorder } from './clients/client.ts'
import { Faults } from './faults/faults.ts'
import { FinalStates } from './rules/final-states.ts'
import { Invariants, observeStateHashes } from './rules/invariants.ts'
import { GAIN_MS, isForEndurance, outliveLeaders } from './rules/lease-endurance.ts'
import { SimMember, type Environment } from './world/member.ts'
import { SimNetwork } from './world/network.ts'
import {
  asMembers,
  foundedOrigin,
  founders,
  foundersBy,
  joinedOrigin,
  standbyCheckpoint,
} from './world/origin.ts'
import { Overload } from './faults/overload.ts'
import type { Plan } from './plan.ts'
import { CatchUpLaw } from './rules/catch-up-law.ts'
import { checkEmptyAccount } from './rules/empty-account.ts'
import { ExitLaw } from './rules/exit-law.ts'
import { Reach } from './rules/reach.ts'
import { ServiceLaw } from './rules/service-law.ts'
import { Recovery } from './rules/recovery.ts'
import { Permissions } from './clients/permissions.ts'
import { checkSpaceRecovery } from './rules/space-recovery.ts'
import { observeInside } from './report/rare-events.ts'
import type { Scenario, ScenarioClass } from './scenarios/scenario.ts'
import { Timeline } from './report/timeline.ts'
import { installGlobals } from './world/virtual-globals.ts'
import { SimWatcher } from './clients/watcher.ts'
import { SimClient, type ClientContext } from './clients/workload.ts'
import { World, type Owner } from './world/world.ts'

const LIVENESS_POLL_MS = 250
const HEALTHY_MS = 5000
const IN_FLIGHT_MS = 2500
/** Longer than any lease plus an election. */
const LEASES_MS = 14_000
/** How late a lease may expire. */
const LEASES_LATE_MS = 3500
/** The number of configurations that the search may visit before it gives up. */
const SEARCH_MAX = 20_000

export interface Problem {
  readonly kind: string
  readonly sentence: string
}

export interface RunResult {
  readonly plan: Plan
  readonly traceHash: string
  readonly steps: number
  readonly virtualMs: number
  readonly problems: readonly Problem[]
  readonly census: ReadonlyMap<string, number>
  /** The last events at each member. */
  readonly timeline: readonly string[]
  /** The operations around the first violations. */
  readonly story: string
  readonly history: History
  /** The rounds that each client ran. */
  readonly rounds: readonly { readonly client: number; readonly rounds: readonly number[] }[]
}

/** Options for a schedule that another project's checker judges. */
export interface RunOptions {
  /** Selects the problems that do not end the run. They are still listed in its result. */
  readonly ignores?: (kind: string) => boolean
  /**
   * Starts more clients, and returns a function that is called once the cluster has recovered. The
   * run ends with that call, and its history is not checked.
   */
  readonly workload?: (context: ClientContext) => () => Promise<void>
}

export async function runPlan(plan: Plan, options: RunOptions = {}): Promise<RunResult> {
  const run = new Run(plan, await scenarioOf(plan), options)
  return run.toEnd()
}

/** Loads the commands only for the profiles that need them. */
async function scenarioOf({ profile }: Plan): Promise<ScenarioClass | undefined> {
  if (profile === 'standby') return (await import('./scenarios/standby.ts')).StandbyScenario
  return profile === 'undo' ? (await import('./scenarios/undo.ts')).UndoScenario : undefined
}

/** A standby's first member is restored, and the others join it, unless it may be lost for good. */
function firstMembers(env: Environment): SimMember[] {
  const { members, messageBytes, profile, lost } = env.plan
  const all = founders(members)
  return all.map(({ id }, i) => {
    if (profile !== 'standby') {
      return new SimMember(env, i + 1, id, foundedOrigin(id, foundersBy(id, all, messageBytes)))
    }
    const restored = i === 0 || lost !== undefined ? standbyCheckpoint(id, all) : undefined
    return new SimMember(env, i + 1, id, joinedOrigin(id, asMembers(all)), restored)
  })
}

class Run {
  readonly #plan: Plan
  readonly #options: RunOptions
  readonly #world: World
  readonly #census = new Census()
  readonly #timeline: Timeline
  readonly #invariants: Invariants
  readonly #env: Environment
  readonly #context: ClientContext
  readonly #faults: Faults
  readonly #watchers: SimWatcher[]
  readonly #recorder: Recorder
  readonly #scenario: Scenario | undefined
  readonly #problems: Problem[] = []
  #clients: SimClient[] = []
  #finals: FinalState[] = []
  #healthyFrom: number | undefined
  #abort: () => void = () => undefined

  constructor(plan: Plan, Scenario: ScenarioClass | undefined, options: RunOptions) {
    this.#plan = plan
    this.#options = options
    const world = new World(plan.seed)
    this.#world = world
    this.#timeline = new Timeline(world, this.#census)
    const report = (kind: string, sentence: string): void => this.#report(kind, sentence)
    const network = new SimNetwork(world, plan.seed, plan.latencyMs, plan.loss, this.#census)
    const isSnapshotUnderWay = (): boolean => network.snapshots > 0
    this.#invariants = new Invariants(world, this.#census, report, isSnapshotUnderWay)
    this.#env = {
      plan,
      world,
      network,
      invariants: this.#invariants,
      census: this.#census,
      timeline: this.#timeline,
      report,
    }
    this.#recorder = new Recorder(this.#env)
    this.#context = {
      env: this.#env,
      recorder: this.#recorder,
      members: firstMembers(this.#env),
      isOver: false,
      isHealthy: false,
      highestRevision: 1,
      compacted: 0,
      leases: [],
      hashes: new Map(),
      observations: [],
    }
    this.#faults = new Faults(this.#context)
    this.#watchers = this.#newWatchers()
    this.#scenario = Scenario && new Scenario(this.#context, () => this.#history())
  }

  async toEnd(): Promise<RunResult> {
    const world = this.#world
    world.onError = (owner, error) => this.#onError(owner, error)
    const restore = installGlobals(world)
    const unhook = observeStateHashes(world, () => this.#invariants)
    const unhookInside = observeInside(this.#census)
    try {
      const aborted = new Promise<void>((resolve) => (this.#abort = resolve))
      const lived = new Promise<void>((resolve, reject) => {
        world.soon(world.outside, 'start', () => void this.#live().then(resolve, reject))
      })
      await world.run(Promise.race([lived, aborted]))
    } catch (error) {
      this.#problems.push({
        kind: 'simulator',
        sentence: error instanceof Error ? (error.stack ?? '') : String(error),
      })
    } finally {
      unhook()
      unhookInside()
      restore()
    }
    return this.#judge()
  }

  #newWatchers(): SimWatcher[] {
    let ids = 0
    const nextId = (): number => ++ids
    const { members } = this.#context
    const plain = {
      key: undefined,
      prevKv: false,
      readMs: 0,
      rewind: undefined,
      fragment: false,
      patienceMs: Infinity,
      filter: 'none',
      bustle: 0,
    } as const
    // Each founder has one watcher that sees every event.
    const observers = members.map(
      (member, i) => new SimWatcher(this.#context, { ...plain, number: 100 + i }, member, nextId),
    )
    const others = this.#plan.watchers.map(
      (watcher) => new SimWatcher(this.#context, watcher, undefined, nextId),
    )
    return [...observers, ...others]
  }

  async #live(): Promise<void> {
    const { members } = this.#context
    const world = this.#world
    for (const member of members) member.start()
    this.#faults.plan(this.#plan.faults)
    this.#scenario?.start()
    const context = this.#scenario?.clientContext ?? this.#context
    const clients = this.#plan.clients.map((plan) => new SimClient(context, plan))
    this.#clients = clients
    const busy = [...clients, ...this.#watchers].map((one) => one.run())
    if (this.#plan.hasUsers) void new Permissions(this.#context).run()
    const finishWorkload = this.#options.workload?.(this.#context)
    void this.#watchLiveness()
    await world.sleep(this.#plan.durationMs)
    this.#timeline.add('world', 'everything is healed')
    this.#faults.heal()
    const recovery = new Recovery(this.#context, this.#faults, this.#watchers)
    if (!(await recovery.settle())) return
    this.#timeline.add('world', 'the cluster has recovered')
    if (finishWorkload !== undefined) {
      for (const watcher of this.#watchers) watcher.readAtFullSpeed()
      return finishWorkload()
    }
    if (this.#scenario !== undefined) await this.#scenario.finish()
    if (this.#plan.profile === 'overload') await new Overload(this.#context).run()
    if (this.#plan.profile === 'catch-up') await new CatchUpLaw(this.#context).check()
    this.#healthyFrom = world.nowMs
    this.#context.isHealthy = true
    await world.sleep(HEALTHY_MS)
    this.#context.isOver = true
    for (const watcher of this.#watchers) watcher.readAtFullSpeed()
    await Promise.all(busy.slice(0, clients.length))
    await this.#endLeases()
    await checkSpaceRecovery(this.#context)
    this.#context.isOver = false
    for (const watcher of this.#watchers) void watcher.run()
    if (!(await recovery.converge())) return
    // Lets the watches receive the events in flight.
    await world.sleep(IN_FLIGHT_MS)
    this.#context.isOver = true
    this.#finals = await new FinalStates(this.#env).collect(recovery.activeMembers())
    this.#scenario?.check(this.#finals)
    await Promise.all(recovery.activeMembers().map((one) => checkEmptyAccount(this.#env, one)))
  }

  /** Runs until the run ends. A scenario or another checker's workload admits no further calls. */
  async #watchLiveness(): Promise<void> {
    const reach = new Reach(this.#context)
    const exitLaw = new ExitLaw(this.#context, reach)
    const serviceLaw = new ServiceLaw(this.#context, reach)
    const mayCall = this.#scenario === undefined && this.#options.workload === undefined
    for (;;) {
      reach.update(this.#faults.events)
      exitLaw.check()
      if (mayCall && this.#world.nowMs < this.#plan.durationMs) serviceLaw.check()
      await this.#world.sleep(LIVENESS_POLL_MS)
    }
  }

  async #endLeases(): Promise<void> {
    if (this.#scenario?.outliveLeases !== undefined) await this.#scenario.outliveLeases()
    const ended = this.#world.sleep(LEASES_MS)
    if (isForEndurance(this.#plan)) {
      await outliveLeaders(this.#context, () => this.#faults.transferAway())
    }
    await ended
  }

  #onError({ name: who, isDead, isDoomed }: Owner, error: unknown): void {
    if (isDead || isDoomed) return
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    this.#report('crashed', `${who}: ${text}`)
  }

  #report(kind: string, sentence: string): void {
    this.#problems.push({ kind, sentence })
    this.#timeline.add('world', `${kind}: ${sentence}`)
    if (this.#options.ignores?.(kind) !== true) this.#abort()
  }

  #history(): History {
    return {
      operations: [...this.#recorder.operations, ...this.#recorder.unanswered],
      watches: this.#watchers.flatMap(({ watches }) => watches),
      observations: this.#context.observations,
      finals: this.#finals,
      logs: this.#invariants.memberLogs(),
    }
  }

  #judge(): RunResult {
    const history = this.#history()
    const judged = this.#scenario?.checkablePart(history) ?? history
    const isWhole = this.#problems.length === 0 && judged.finals.length > 0
    const violations = this.#options.workload === undefined ? this.#check(judged, isWhole) : []
    for (const { kind, sentence } of violations) this.#problems.push({ kind, sentence })
    this.#countEffects(history)
    const { operations, watches, finals } = history
    this.#world.noteValue({ operations, watches, finals })
    return {
      plan: this.#plan,
      traceHash: this.#world.traceHash,
      steps: this.#world.steps,
      virtualMs: this.#world.nowMs,
      problems: this.#problems,
      census: this.#census.counts,
      timeline: this.#timeline.last(40),
      story: violations.length === 0 ? '' : reportOf(judged, violations),
      history,
      rounds: this.#clients.map(({ number, done }) => ({ client: number, rounds: done })),
    }
  }

  /** Counts the rare events that only the history shows. */
  #countEffects({ operations, logs }: History): void {
    const values = new Set(
      logs.flatMap(({ changes }) =>
        changes.flatMap(({ events }) => events.map(({ kv }) => kv.value)),
      ),
    )
    const asked = new Set<number>()
    for (const { id, request, outcome } of operations) {
      if (request.type !== 'put' || outcome.type !== 'unknown') continue
      if (values.has(request.value)) asked.add(id)
    }
    this.#census.tally('write of unknown outcome that took effect', asked.size)
    const revoked = new Set(
      operations.flatMap(({ request }) => (request.type === 'lease-revoke' ? [request.lease] : [])),
    )
    const ended = new Set(
      logs.flatMap(({ changes }) =>
        changes.flatMap(({ events }) =>
          events.flatMap(({ type, kv }) =>
            type === 'delete' && /^l\d/.test(kv.key) ? [kv.key] : [],
          ),
        ),
      ),
    )
    for (const key of ended)
      if (!revoked.has(BigInt(key.slice(1)))) this.#census.count('lease expired')
    if (ended.size > 0 && this.#invariants.leaderTerms > 1) {
      this.#census.count('lease expired after a leader change')
    }
  }

  #check(history: History, isWhole: boolean): Violation[] {
    const hasRates = this.#plan.faults.some((fault) => fault.kind === 'clock-rate')
    const clockJumpMs = this.#plan.faults.reduce(
      (sum, fault) => sum + (fault.kind === 'clock-jump' ? fault.ms : 0),
      0,
    )
    const leases = {
      clockRateError: hasRates ? 0.5 : 0.01,
      clockJumpMs,
      ...(this.#healthyFrom !== undefined && {
        lateMs: LEASES_LATE_MS + (isForEndurance(this.#plan) ? GAIN_MS : 0),
        healthyFrom: this.#healthyFrom,
      }),
    }
    const { violations, unknowns } = checkHistory(history, { converged: isWhole, leases })
    this.#census.tally('not decided by the order of revisions', unknowns.length)
    if (violations.length > 0 || !this.#plan.search) return [...violations]
    const found = searchLinearization(history, { maxVisited: SEARCH_MAX, converged: isWhole })
    this.#census.tally(`search: ${found.type}`)
    return found.type === 'violated' ? [found.violation] : []
  }
}
