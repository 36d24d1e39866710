/**
 * Runs schedules against one mutant until one catches it. A schedule that also fails without the
 * mutant does not count.
 */

import type { PlanOptions } from '../plan.ts'
import type { Problem } from '../run.ts'
import { Runner } from '../runner/runner.ts'
import { runJob, WORKER, type Job, type JobResult } from '../runner/worker.ts'
import { catcherOf } from './catcher.ts'
import type { DirectedTest, Mutant } from './mutant.ts'

const DURATION_MS = 15_000

/** The verdicts on the real build, by job. The first few seeds catch most mutants. */
const plainVerdicts = new Map<string, Promise<Verdict>>()

export type Outcome =
  | {
      readonly type: 'caught'
      readonly schedules: number
      readonly seed: number
      readonly profile: string
      readonly by: string
      readonly sentence: string
    }
  | { readonly type: 'survived'; readonly schedules: number }
  | { readonly type: 'caught-by-test' | 'survived-test'; readonly test: DirectedTest }

export interface TrialOptions {
  readonly from: number
  /** Tried before the others: the seed that caught the mutant last time. */
  readonly knownSeed?: number | undefined
  readonly schedulesMax: number
}

export async function tryMutant(mutant: Mutant, options: TrialOptions): Promise<Outcome> {
  const mutated = new Runner(WORKER, runJob, { mutant })
  const plan: PlanOptions = {
    durationMs: DURATION_MS,
    ...(mutant.profile !== undefined && { profile: mutant.profile }),
  }
  const seeds = seedsOf(options)
  try {
    for (const [i, seed] of seeds.entries()) {
      const done = i + 1
      const job = { seed, options: plan }
      const { problems, profile } = await runIn(mutated, job)
      const [problem] = problems
      if (problem === undefined) continue
      if (done === 1 && problem.kind === 'process-ended') {
        throw new Error(`${mutant.name} fails to start: ${problem.sentence}`)
      }
      if (await failsAnyway(job, problem)) {
        // The aborted schedule may have left work behind.
        mutated.restart()
        continue
      }
      const by = catcherOf(problem)
      const sentence = problem.sentence.split('\n')[0] ?? ''
      return { type: 'caught', schedules: done, seed, profile, by, sentence }
    }
    return { type: 'survived', schedules: seeds.length }
  } finally {
    mutated.close()
  }
}

function seedsOf({ from, knownSeed, schedulesMax }: TrialOptions): number[] {
  const seeds = Array.from({ length: schedulesMax }, (_, i) => from + i)
  return knownSeed === undefined ? seeds : [...new Set([knownSeed, ...seeds])]
}

/** Returns whether the schedule fails in the same way without the mutant. */
async function failsAnyway(job: Job, { kind }: Problem): Promise<boolean> {
  const name = JSON.stringify(job)
  let verdict = plainVerdicts.get(name)
  if (verdict === undefined) {
    const plain = new Runner(WORKER, runJob)
    verdict = runIn(plain, job).finally(() => plain.close())
    plainVerdicts.set(name, verdict)
  }
  return (await verdict).problems.some((problem) => problem.kind === kind)
}

interface Verdict {
  readonly problems: readonly Problem[]
  readonly profile: string
}

async function runIn(runner: Runner<Job, JobResult>, job: Job): Promise<Verdict> {
  const ending = await runner.run(job)
  if (ending.type === 'done') {
    return { problems: ending.output.problems, profile: ending.output.plan.profile }
  }
  const problem = { kind: ending.type, sentence: ending.sentence }
  return { problems: [problem], profile: job.options.profile ?? 'any' }
}
