/**
 * ordinary-day: the cost of a light load on a production set-up, when it is new and when it is
 * warm.
 */

import type { Options } from '../options.ts'
import { count, fixed, median, table } from '../report/table.ts'
import { withTls } from '../servers/certificate.ts'
import { anonymousBytes, type Target } from '../servers/server-process.ts'
import { Cleanup } from '../storm/cleanup.ts'
import { deploy, type Deployment } from './deployment.ts'

export interface DaySample {
  readonly target: string
  readonly age: 'new' | 'warm' | 'after a burst'
  readonly rate: number
  /** The CPU time of all members, in thousandths of a core. */
  readonly milliCores: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The own memory of the largest member. */
  readonly memoryMib: number
}

/** The puts a second between the measurements, and after the last rate. */
const USUAL_RATE = 20

/** Each round deploys new clusters. Returns the samples of all rounds. */
export async function benchOrdinaryDay(
  targets: readonly Target[],
  options: Options,
): Promise<DaySample[]> {
  const samples: DaySample[] = []
  for (let round = 0; round < options.rounds; round++)
    samples.push(...(await benchRound(targets, options)))
  return samples
}

async function benchRound(targets: readonly Target[], options: Options): Promise<DaySample[]> {
  const { rates, seconds, warmUpSeconds } = options
  const cleanup = new Cleanup()
  const deployments: Deployment[] = []
  const samples: DaySample[] = []
  try {
    for (const target of await withTls(targets)) {
      const one = await deploy(target, options, cleanup)
      deployments.push(one)
      for (const rate of rates) samples.push(await measure(one, 'new', rate, seconds))
    }
    if (options.isShort) return samples
    await Promise.all(deployments.map(({ clients }) => clients.write(USUAL_RATE, warmUpSeconds)))
    for (const rate of rates) {
      for (const one of deployments) {
        samples.push(await measure(one, 'warm', rate, seconds))
        if (rate !== rates.at(-1)) continue
        samples.push(await measure(one, 'after a burst', USUAL_RATE, seconds))
      }
    }
    return samples
  } finally {
    await Promise.all(deployments.map(({ cluster }) => cluster.stop()))
    cleanup.run()
  }
}

async function measure(
  { label, cluster, clients }: Deployment,
  age: DaySample['age'],
  rate: number,
  seconds: number,
): Promise<DaySample> {
  console.error(`${label}: ${age}, ${count(rate)} puts/s`)
  const { cpuSeconds } = cluster.usage()
  const startMs = performance.now()
  const latency = await clients.write(rate, seconds)
  const ms = (quantile: number): number =>
    latency.count === 0 ? NaN : latency.quantileMicros(quantile) / 1000
  return {
    target: label,
    age,
    rate,
    milliCores: ((cluster.usage().cpuSeconds - cpuSeconds) * 1e6) / (performance.now() - startMs),
    p50Ms: ms(0.5),
    p99Ms: ms(0.99),
    memoryMib: Math.max(...cluster.members.map(({ pid }) => anonymousBytes(pid))) / 2 ** 20,
  }
}

/** Returns one sample for each server and case, with the medians over the rounds. */
function medianSamples(samples: readonly DaySample[]): DaySample[] {
  const caseOf = ({ target, age, rate }: DaySample): string => [target, age, rate].join()
  return [...new Map(samples.map((one) => [caseOf(one), one])).values()].map((last) => {
    const rounds = samples.filter((one) => caseOf(one) === caseOf(last))
    const figures = ['milliCores', 'p50Ms', 'p99Ms', 'memoryMib'] as const
    const medians = figures.map((name) => [name, median(rounds.map((one) => one[name]))])
    return { ...last, ...Object.fromEntries(medians) }
  })
}

export function ordinaryDayTable(targets: readonly Target[], rounds: readonly DaySample[]): string {
  const all = medianSamples(rounds)
  const etcdLabel = targets.find(({ kind }) => kind === 'etcd')?.label
  const cases = all.filter(({ target }) => target === targets[0]?.label)
  const rows = cases.flatMap(({ age, rate }) => {
    const samples = all.filter((one) => one.age === age && one.rate === rate)
    const etcd = samples.find(({ target }) => target === etcdLabel)
    return samples.map((one, i) => {
      const ratio = (figure: 'milliCores' | 'p99Ms'): string =>
        etcd === undefined || one === etcd ? '' : fixed(one[figure] / etcd[figure], 2)
      return [
        i === 0 ? `${age}, ${count(rate)} puts/s` : '',
        one.target,
        count(one.milliCores),
        ratio('milliCores'),
        fixed(one.p50Ms, 1),
        fixed(one.p99Ms, 1),
        ratio('p99Ms'),
        count(one.memoryMib),
      ]
    })
  })
  const head = ['cluster', 'server', 'CPU ms/s', '÷ etcd', 'p50 ms', 'p99 ms', '÷ etcd', 'MiB']
  return table(head, rows, { names: 2 })
}
