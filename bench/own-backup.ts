/**
 * Measures puts with and without --backup-to. The backup's thread belongs to the server, so fresh
 * servers take turns, and each has all cores.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { measure, report, type Sample } from './comparison.ts'
import type { Options } from './options.ts'
import { putCases } from './put.ts'
import { readUsage, type Target } from './server-process.ts'
import { count, fixed, median, table } from './table.ts'
import { inTurns, withServer } from './turns.ts'

export interface OwnBackupSample extends Sample {
  /** The part of the server's CPU time that its main thread took. */
  readonly mainShare: number
}

const LABELS = ['alone', '--backup-to'] as const
const KEYS = 100_000
/** Covers the JIT compiler's first work and the first snapshot. */
const WARM_UP_SECONDS = 2

export function benchOwnBackup(target: Target, given: Options): Promise<OwnBackupSample[]> {
  const options = { ...given, keys: KEYS, warmUpSeconds: WARM_UP_SECONDS }
  const targets = LABELS.map((label) => ({ ...target, label }))
  return inTurns(targets, options, async (turn, round) => {
    const folder = mkdtempSync(path.join(options.dataDir, 'quorate-bench-'))
    const command = [...turn.command, ...(turn.label === 'alone' ? [] : ['--backup-to', folder])]
    try {
      return await measureTurn({ ...turn, command }, round, options)
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
}

function measureTurn(target: Target, round: number, options: Options): Promise<OwnBackupSample[]> {
  return withServer(target, options, async (server) => {
    const samples: OwnBackupSample[] = []
    for (const it of putCases(options)) {
      const mainThread = `${server.pid}/task/${server.pid}`
      const readings: (readonly [all: number, main: number])[] = []
      const usage = () => {
        const all = server.usage()
        readings.push([all.cpuSeconds, readUsage(mainThread).cpuSeconds])
        return all
      }
      const observed = { endpoints: server.endpoints, usage, stop: () => server.stop() }
      const sample = await measure(observed, target, it, round, options)
      const [before = [0, 0], after = [0, 0]] = readings
      report(sample)
      samples.push({ ...sample, mainShare: (after[1] - before[1]) / (after[0] - before[0]) })
    }
    return samples
  })
}

/** Shows medians over the rounds. */
export function ownBackupTable({ clients }: Options, samples: readonly OwnBackupSample[]): string {
  const rows = clients.map((number) => {
    const columns = (pick: (one: OwnBackupSample) => number, format: (value: number) => string) => {
      const [without = 0, withBackup = 0] = LABELS.map((label) =>
        median(samples.filter((it) => it.clients === number && it.target === label).map(pick)),
      )
      return [format(without), format(withBackup), fixed(withBackup / without, 2)]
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
