/**
 * Runs schedules against one mutant until one catches it. A schedule that also fails without the
 * mutant does not count.
 */

import { fork, type ChildProcess } from 'node:child_process'
import type { PlanOptions } from '../plan.ts'
import type { Problem } from '../run.ts'
import type { Job, JobResult } from '../worker.ts'
import { catcherOf } from './catcher.ts'
import type { Mutant } from './mutant.ts'
import { mutatedBuild } from './mutated-build.ts'

/** A schedule that takes this long is considered hung. */
const PATIENCE_MS = 180_000
const DURATION_MS = 15_000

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

export interface TrialOptions {
  readonly from: number
  /** Tried before the others: the seed that caught the mutant last time. */
  readonly knownSeed?: number | undefined
  readonly schedulesMax: number
}

export async function tryMutant(mutant: Mutant, options: TrialOptions): Promise<Outcome> {
  const { worker, remove } = mutatedBuild(mutant)
  let mutated = start(worker)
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
        // The worker may still be running the schedule, and a process can hold only one world.
        mutated.kill('SIGKILL')
        mutated = start(worker)
        continue
      }
      const by = catcherOf(problem)
      const sentence = problem.sentence.split('\n')[0] ?? ''
      return { type: 'caught', schedules: done, seed, profile, by, sentence }
    }
    return { type: 'survived', schedules: seeds.length }
  } finally {
    mutated.kill('SIGKILL')
    remove()
  }
}

function seedsOf({ from, knownSeed, schedulesMax }: TrialOptions): number[] {
  const seeds = Array.from({ length: schedulesMax }, (_, i) => from + i)
  return knownSeed === undefined ? seeds : [...new Set([knownSeed, ...seeds])]
}

function start(worker: URL): ChildProcess {
  const stdio = ['ignore', 'ignore', 'ignore', 'ipc'] as const
  return fork(worker, { serialization: 'advanced', stdio: [...stdio] })
}

/** Returns whether the schedule fails in the same way without the mutant. */
async function failsAnyway(job: Job, { kind }: Problem): Promise<boolean> {
  const plain = start(new URL('../worker.js', import.meta.url))
  const { problems } = await runIn(plain, job)
  plain.kill('SIGKILL')
  return problems.some((problem) => problem.kind === kind)
}

interface Verdict {
  readonly problems: readonly Problem[]
  readonly profile: string
}

function runIn(child: ChildProcess, job: Job): Promise<Verdict> {
  return new Promise((resolve) => {
    const end = (verdict: Verdict): void => {
      clearTimeout(timer)
      child.off('message', onMessage)
      child.off('exit', onExit)
      resolve(verdict)
    }
    const fail = (kind: string, sentence: string): void =>
      end({ problems: [{ kind, sentence }], profile: job.options.profile ?? 'any' })
    const onMessage = ({ problems, plan }: JobResult): void =>
      end({ problems, profile: plan.profile })
    const onExit = (code: number | null): void =>
      fail('process-ended', `the simulator exited with code ${code}`)
    const timer = setTimeout(() => fail('hangs', 'the schedule did not finish'), PATIENCE_MS)
    child.on('message', onMessage)
    child.on('exit', onExit)
    child.send(job)
  })
}
