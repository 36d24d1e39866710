/** Runs a short schedule with few writes and many faults, and records its trace. */

import { faultsOf } from '../../sim/faults/fault-plan.ts'
import { PROFILES, type Profile } from '../../sim/faults/fault-profiles.ts'
import { ACTIONS, planOf, type Action, type Plan } from '../../sim/plan.ts'
import { runPlan } from '../../sim/run.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { observeRaft } from './observation.ts'
import { TraceWriter } from './trace-writer.ts'
import type { Trace } from './trace.ts'

export const SCHEDULE_MODULE = new URL(import.meta.url)

const DURATION_MS = 15_000
const PUTS = 15

const FAILURES: Profile['perMinute'] = {
  crash: 12,
  kill: 8,
  'crash-all': 2,
  'power-cut-at': 8,
  ambush: 16,
  'short-reigns': 6,
  isolate: 12,
  partition: 4,
  'disk-stall': 8,
  'false-evidence': 12,
  'hostile-network': 12,
  'old-news': 8,
  campaign: 20,
  transfer: 5,
}

/** An unhealthy cluster refuses most membership changes, so these come with fewer failures. */
const CHANGES: Profile['perMinute'] = {
  'add-learner': 10,
  'add-voter': 8,
  remove: 10,
  'promote-race': 4,
  'crash-in-change': 4,
  'cut-in-change': 4,
  kill: 4,
  isolate: 4,
  campaign: 8,
  transfer: 5,
}

export interface Recording {
  readonly seed: number
  readonly trace: Trace
  /** The first problem that the simulator's own checks found. The trace ends there. */
  readonly problem: string | undefined
}

export async function record(seed: number): Promise<Recording> {
  const plan = tracedPlan(seed)
  const writer = new TraceWriter(plan.members)
  const restore = observeRaft(writer)
  // With a workload, the run ends as soon as the cluster has recovered.
  const { problems } = await runPlan(plan, { workload: () => async () => {} }).finally(restore)
  const [first] = problems
  return { seed, trace: writer.trace, problem: first && `${first.kind}: ${first.sentence}` }
}

function tracedPlan(seed: number): Plan {
  const plan = planOf(seed, { profile: 'elections', durationMs: DURATION_MS })
  const draws = new SeededRandom(seed, 'traced plan')
  const members = draws.pick([1, 2, 3, 3, 3, 3, 3, 3, 4, 5])
  const profile = { ...PROFILES.elections, perMinute: seed % 3 === 0 ? CHANGES : FAILURES }
  const weights = Object.fromEntries(ACTIONS.map((name) => [name, name === 'put' ? 1 : 0]))
  const client = {
    ...plan.clients[0]!,
    thinkMs: DURATION_MS / PUTS,
    timeoutMs: 500,
    weights: weights as Record<Action, number>,
    wanders: true,
    only: Array.from({ length: PUTS }, (_, i) => i + 1),
  }
  return {
    ...plan,
    members,
    preVote: draws.chance(0.7),
    snapshotCount: draws.pick([2, 2, 4, 1000]),
    catchUpEntries: draws.pick([0, 1]),
    limits: { ...plan.limits, logCacheBytes: seed % 2 === 0 ? 0 : undefined },
    quotaBytes: 0,
    clients: [client],
    watchers: [],
    faults: faultsOf(seed, profile, members, DURATION_MS, plan.busy),
    lost: undefined,
    search: false,
  }
}
