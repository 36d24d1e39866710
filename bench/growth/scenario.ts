/** soak: follows the memory, open files and disk of three members under churn. */

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcConnection } from '../load-generator/connection.ts'
import type { Options } from '../options.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import { anonymousBytes } from '../servers/server-process.ts'
import type { ServerProcess, Target } from '../servers/server-process.ts'
import { count } from '../report/table.ts'
import { CHURNS, PROGRESS_FLAG } from './churns.ts'
import type { Churn, Member } from './churns.ts'
import { compactor } from './compactor.ts'
import { mediansOf, TENTHS } from './levels.ts'
import type { GrowthSample, Level, Resources } from './levels.ts'
import { commandWithProbe, liveHeapMiB } from './live-heap.ts'

/** The default of `--seconds`. A soak ends when its work is done, so that flag scales the work. */
export const SOAK_SECONDS = 1500
const MEMBERS = 3
const KEPT_REVISIONS = 1000
const READ_EVERY_MS = 1000
const STALL_LIMIT_MS = 60_000

export async function benchGrowth(
  targets: readonly Target[],
  options: Options,
): Promise<GrowthSample[]> {
  const samples: GrowthSample[] = []
  for (const churn of CHURNS) {
    if (options.churns.length > 0 && !options.churns.includes(churn.name)) continue
    for (const target of targets) samples.push(await measure(target, churn, options))
  }
  return samples
}

async function measure(target: Target, churn: Churn, options: Options): Promise<GrowthSample> {
  const hasProbe = target.kind === 'quorate'
  const command = [...(hasProbe ? commandWithProbe(target) : target.command), PROGRESS_FLAG]
  const cluster = await ServerCluster.start({ ...target, command }, { ...options, nodes: MEMBERS })
  const members: Member[] = []
  try {
    for (const endpoint of cluster.endpoints) {
      const connection = await GrpcConnection.connect(endpoint.host, endpoint.port)
      members.push({ endpoint, connection })
      await churn.prepare?.({ endpoint, connection })
    }
    const processes = cluster.endpoints.map(({ port }) =>
      cluster.members.find((member) => member.port === port)!,
    )
    const work = (churn.usualWork * options.work * options.seconds) / SOAK_SECONDS
    const steps = Math.ceil(work / churn.perStep / TENTHS)
    const compact = compactor(members[0]!.connection, KEPT_REVISIONS)
    const tenths: Level[][] = []
    const startedAt = performance.now()
    for (let tenth = 0; tenth < TENTHS; tenth++) {
      const run = new Steps(churn, members, tenth * steps, steps)
      const medians = await readDuring(run, processes, compact)
      await compact()
      const heaps = hasProbe
        ? await Promise.all(processes.map((one) => liveHeapMiB(one, tenth)))
        : []
      tenths.push(medians.map((resources, index) => ({ ...resources, heapMiB: heaps[index] })))
      const memory = medians.map(({ memoryMiB }) => count(memoryMiB)).join(', ')
      console.error(`${target.label}  ${churn.name} ${tenth + 1}/${TENTHS}: ${memory} MiB`)
    }
    return {
      target: target.label,
      churn: churn.name,
      work: `${count(steps * TENTHS * churn.perStep)} ${churn.unit}`,
      seconds: (performance.now() - startedAt) / 1000,
      members: processes.map((_, index) => tenths.map((tenth) => tenth[index]!)),
    }
  } finally {
    for (const { connection } of members) connection.close()
    await cluster.stop()
  }
}

/** Runs a number of steps, at each member in turn. */
class Steps {
  readonly done: Promise<unknown>
  lastStepAt = performance.now()

  constructor(churn: Churn, members: readonly Member[], after: number, steps: number) {
    let last = after
    const work = async (): Promise<void> => {
      while (last < after + steps) {
        const step = ++last
        await churn.run(members[step % members.length]!, step)
        this.lastStepAt = performance.now()
      }
    }
    this.done = Promise.all(Array.from({ length: churn.stepsAtOnce }, work))
  }
}

/** Reads and compacts once a second until the steps are done. Returns each member's medians. */
async function readDuring(
  steps: Steps,
  processes: readonly ServerProcess[],
  compact: () => Promise<void>,
): Promise<Resources[]> {
  const readings: Resources[][] = []
  const done = steps.done.then(() => true)
  for (let isDone = false; !isDone;) {
    readings.push(processes.map(resourcesOf))
    const round = compact().then(() => sleep(READ_EVERY_MS, false))
    isDone = await Promise.race([done, round])
    await round
    if (performance.now() - steps.lastStepAt > STALL_LIMIT_MS) throw new Error('the load is stuck')
  }
  return processes.map((_, index) => mediansOf(readings.map((reading) => reading[index]!)))
}

export function resourcesOf({ pid, dataDir }: Pick<ServerProcess, 'pid' | 'dataDir'>): Resources {
  return {
    memoryMiB: anonymousBytes(pid) / 2 ** 20,
    openFiles: readdirSync(`/proc/${pid}/fd`).length,
    diskMiB: diskBytes(dataDir) / 2 ** 20,
  }
}

/** Skips whatever the member deletes in the meantime. */
function diskBytes(path: string): number {
  try {
    const stats = statSync(path)
    if (!stats.isDirectory()) return stats.blocks * 512
    return readdirSync(path).reduce((sum, name) => sum + diskBytes(join(path, name)), 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}
