/**
 * control-plane: three members with slow disks and a network between them, under a Kubernetes-like
 * mix of calls (traffic.ts) at fixed rates.
 *
 * It needs `strace`. The relays between the members run in the load generator, whose CPU time is
 * not counted but shares the cores.
 */

import { SlowLink } from '../../test/support/processes/slow-link.ts'
import { canSlowDisk, withSlowDisk } from '../etcd-tool/slow-disk.ts'
import type { Options } from '../options.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import type { Target } from '../servers/server-process.ts'
import { count, fixed, table } from '../report/table.ts'
import { inTurns } from '../turns.ts'
import { highestRate, nextRate, P99_LIMIT_MS, type Step } from './rates.ts'
import { Traffic } from './traffic.ts'

export interface ControlPlaneSample {
  readonly target: string
  /** In the order in which they were measured. */
  readonly steps: readonly Step[]
}

const MEMBERS = 3
const SYNC_MS = 2
const LINK_MS = 1
const WARM_UP_RATE = 400
/** The length of a step, in periods of `--seconds`. By default that makes eight compactions. */
const STEP_PERIODS = 4

export function benchControlPlane(
  targets: readonly Target[],
  options: Options,
): Promise<ControlPlaneSample[]> {
  if (!canSlowDisk()) throw new Error('control-plane needs strace, to slow down the syncs')
  return inTurns(targets, options, async (target) => {
    const layout = { ...options, nodes: MEMBERS, newLink: () => new SlowLink(LINK_MS) }
    const cluster = await ServerCluster.start(withSlowDisk(target, SYNC_MS), layout)
    try {
      return [{ target: target.label, steps: await measure(cluster, target.label, options) }]
    } finally {
      await cluster.stop()
    }
  })
}

async function measure(cluster: ServerCluster, label: string, options: Options): Promise<Step[]> {
  const traffic = await Traffic.open(cluster.endpoints, options.keys)
  try {
    const { problem } = await traffic.run(WARM_UP_RATE, options.warmUpSeconds)
    if (problem !== undefined) console.error(`${label}: the warm-up ended early: ${problem}`)
    const steps: Step[] = []
    for (let rate = nextRate(steps); rate !== undefined; rate = nextRate(steps)) {
      const [startMs, before] = [performance.now(), cluster.usage()]
      const result = await traffic.run(rate, STEP_PERIODS * options.seconds)
      const { cpuSeconds, rssBytes } = cluster.usage()
      const cores = ((cpuSeconds - before.cpuSeconds) * 1000) / (performance.now() - startMs)
      const step = { rate, ...result, cores, rssBytes }
      const cells = cellsOf(step).map((cell, i) => `${COLUMNS[i]} ${cell}`)
      console.error(`${label}: ${[...cells, step.problem ?? []].flat().join(', ')}`)
      steps.push(step)
    }
    return steps
  } finally {
    traffic.close()
  }
}

const COLUMNS = ['writes/s', 'p50 ms', 'p99 ms', 'cores', 'RSS MiB']

function cellsOf({ rate, p50Ms, p99Ms, cores, rssBytes, problem }: Step): string[] {
  const times = [p50Ms, p99Ms].map((ms) => (problem === undefined ? fixed(ms, 1) : 'failed'))
  return [count(rate), ...times, fixed(cores, 2), count(rssBytes / 2 ** 20)]
}

export function controlPlaneTable(samples: readonly ControlPlaneSample[]): string {
  const byRate = samples
    .flatMap(({ target, steps }) => steps.map((step) => ({ target, step })))
    .sort((a, b) => a.step.rate - b.step.rate)
    .map(({ target, step }) => ['the same load', target, ...cellsOf(step)])
  const highest = samples.map(({ target, steps }) => {
    const best = steps.findLast(({ rate }) => rate === highestRate(steps))
    const cells = best === undefined ? ['none', '-', '-', '-', '-'] : cellsOf(best)
    return [`highest rate with p99 < ${P99_LIMIT_MS} ms`, target, ...cells]
  })
  return table(['', 'server', ...COLUMNS], [...byRate, ...highest], { names: 2 })
}
