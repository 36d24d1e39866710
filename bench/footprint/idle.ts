/** idle: measures the memory and CPU time of an idle server, starting when it is ready. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Options } from '../options.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import type { Target, Usage } from '../servers/server-process.ts'
import { fixed, median, table } from '../report/table.ts'
import { inTurns } from '../turns.ts'

export interface IdleSample extends Usage {
  readonly target: string
  readonly round: number
}

export async function benchIdle(
  targets: readonly Target[],
  options: Options,
): Promise<IdleSample[]> {
  return inTurns(targets, options, async (target, round) => {
    const cluster = await ServerCluster.start(target, options)
    try {
      const before = cluster.usage()
      await sleep(options.seconds * 1000)
      const { cpuSeconds, rssBytes } = cluster.usage()
      return [{ target: target.label, round, cpuSeconds: cpuSeconds - before.cpuSeconds, rssBytes }]
    } finally {
      await cluster.stop()
    }
  })
}

export function idleTable(
  targets: readonly Target[],
  { seconds }: Options,
  samples: readonly IdleSample[],
): string {
  const rows = targets.map(({ label }) => {
    const own = samples.filter((it) => it.target === label)
    const milliseconds = (median(own.map((it) => it.cpuSeconds)) * 1000) / seconds
    return [label, fixed(milliseconds, 1), fixed(median(own.map((it) => it.rssBytes)) / 2 ** 20, 1)]
  })
  return table(['server', 'CPU ms/s', 'RSS MiB'], rows, { names: 1 })
}
