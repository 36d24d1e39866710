/**
 * Measures puts with and without --backup-to. The machine's speed varies by more than the backup
 * costs, so both servers are loaded at once, and signals let each run alone for a moment in turn.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { measure, report, type Case, type Sample } from '../requests/comparison.ts'
import type { Options } from '../options.ts'
import { putCases } from '../requests/put.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import { readUsage, type Target } from '../servers/server-process.ts'
import { count, fixed, median, table } from '../report/table.ts'

export interface OwnBackupSample extends Sample {
  /** The part of the server's CPU time that its main threads took. */
  readonly mainShare: number
}

const LABELS = ['alone', '--backup-to'] as const
const KEYS = 100_000
/** Covers the first snapshot, and the JIT compiler's work on both threads. */
const WARM_UP_SECONDS = 25
const TURN_MS = 50

export async function benchOwnBackup(target: Target, given: Options): Promise<OwnBackupSample[]> {
  const options = { ...given, keys: KEYS }
  const samples: OwnBackupSample[] = []
  // Two processes of one build can differ by a tenth, so each round has new ones.
  for (let round = 1; round <= options.rounds; round++) {
    const folder = mkdtempSync(path.join(options.dataDir, 'quorate-bench-'))
    const backedUp = { ...target, command: [...target.command, '--backup-to', folder] }
    const measureBoth = async (servers: readonly ServerCluster[]): Promise<void> => {
      for (const [at, it] of putCases(options).entries()) {
        const paced = { ...options, warmUpSeconds: at === 0 ? WARM_UP_SECONDS : 2 }
        const both = servers.map((server, i) =>
          measureOne(server, { ...target, label: LABELS[i]! }, it, round, paced),
        )
        samples.push(...(await runningInTurns(servers, Promise.all(both))))
      }
    }
    const servers: ServerCluster[] = []
    try {
      for (const one of [target, backedUp]) servers.push(await ServerCluster.start(one, options))
      await measureBoth(servers)
    } finally {
      await Promise.all(servers.map((server) => server.stop()))
      rmSync(folder, { recursive: true })
    }
  }
  return samples
}

async function runningInTurns<Result>(
  servers: readonly ServerCluster[],
  work: Promise<Result>,
): Promise<Result> {
  let turn = 0
  const timer = setInterval(() => {
    signal(servers[turn % 2]!, 'SIGSTOP')
    signal(servers[++turn % 2]!, 'SIGCONT')
  }, TURN_MS)
  try {
    return await work
  } finally {
    clearInterval(timer)
    for (const server of servers) signal(server, 'SIGCONT')
  }
}

function signal({ members }: ServerCluster, name: NodeJS.Signals): void {
  for (const { pid } of members) process.kill(pid, name)
}

async function measureOne(
  server: ServerCluster,
  target: Target,
  it: Case,
  round: number,
  options: Options,
): Promise<OwnBackupSample> {
  const readings: (readonly [all: number, main: number])[] = []
  const usage = () => {
    const all = server.usage()
    const mains = server.members.map(({ pid }) => readUsage(`${pid}/task/${pid}`).cpuSeconds)
    readings.push([all.cpuSeconds, mains.reduce((sum, seconds) => sum + seconds)])
    return all
  }
  const observed = { endpoints: server.endpoints, usage }
  const sample = await measure(observed, target, it, round, options)
  const [before = [0, 0], after = [0, 0]] = readings
  report(sample)
  return { ...sample, mainShare: (after[1] - before[1]) / (after[0] - before[0]) }
}

/** Shows medians over the rounds. A ratio is the median of each round's. */
export function ownBackupTable({ clients }: Options, samples: readonly OwnBackupSample[]): string {
  const rows = clients.map((number) => {
    const columns = (pick: (one: OwnBackupSample) => number, format: (value: number) => string) => {
      const [without = [], withBackup = []] = LABELS.map((label) =>
        samples.filter((it) => it.clients === number && it.target === label).map(pick),
      )
      const ratio = median(withBackup.map((value, round) => value / without[round]!))
      return [format(median(without)), format(median(withBackup)), fixed(ratio, 2)]
    }
    const cpu = (one: Sample): number => 1000 * one.serverCpuSecondsPerThousand
    const micros = (value: number): string => fixed(value, 1)
    return [
      `put, ${number} clients`,
      ...columns((one) => one.perSecond, count),
      ...columns((one) => cpu(one) * one.mainShare, micros),
      ...columns(cpu, micros),
    ]
  })
  const headings = ['puts/s', 'main thread µs', 'all threads µs']
  return table(['', ...headings.flatMap((name) => [name, LABELS[1], 'ratio'])], rows, { names: 1 })
}
