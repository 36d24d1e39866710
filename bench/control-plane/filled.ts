/** control-plane --fill: the cost of compactions on one member, by the size of its store. */

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectTo } from '../requests/comparison.ts'
import type { Options } from '../options.ts'
import { anonymousBytes, type ServerProcess, type Target } from '../servers/server-process.ts'
import { count, fixed, table } from '../report/table.ts'
import { inTurns, withServer } from '../turns.ts'
import { FilledTraffic } from './filled-traffic.ts'

interface Phase {
  readonly p99Ms: number
  /** Bytes written to disk ÷ bytes of values. */
  readonly amplification: number
}

export interface FilledSample {
  readonly target: string
  readonly megabytes: number
  readonly calm: Phase
  readonly compacting: Phase
  readonly anonymousBytes: number
  /** The same after `--rest`. */
  readonly restedBytes: number
  /** dbSize ÷ dbSizeInUse at the end. */
  readonly sizeRatio: number
}

const DEFAULT_QUOTA_BYTES = 2 ** 31
/** The length of each phase, in periods of `--seconds`. */
const COMPACTING_PERIODS = 8
const CALM_PERIODS = 2

export async function benchFilled(
  targets: readonly Target[],
  options: Options,
): Promise<FilledSample[]> {
  const samples: FilledSample[] = []
  for (const megabytes of options.fillMegabytes) {
    const turns = await inTurns(targets, options, async (target) => {
      const quotaBytes = Math.max(DEFAULT_QUOTA_BYTES, 3e6 * megabytes)
      const sample = await withServer({ ...target, quotaBytes }, options, (server) =>
        measure(server, target.label, megabytes, options),
      )
      console.error(filledTable([sample]))
      return [sample]
    })
    samples.push(...turns)
  }
  return samples
}

async function measure(
  server: ServerProcess,
  target: string,
  megabytes: number,
  { seconds, rate, restSeconds }: Options,
): Promise<FilledSample> {
  const connection = await connectTo(server)
  const traffic = new FilledTraffic(connection, megabytes * 1e6)
  const phase = async (periods: number, compactSeconds?: number): Promise<Phase> => {
    const writtenBefore = writtenBytes(server.pid)
    const valuesBefore = traffic.valueBytes
    const latency = await traffic.run(rate, periods * seconds, compactSeconds)
    const written = writtenBytes(server.pid) - writtenBefore
    const amplification = written / (traffic.valueBytes - valuesBefore)
    return { p99Ms: latency.quantileMicros(0.99) / 1000, amplification }
  }
  try {
    await traffic.fill()
    // An unmeasured period before each phase lets the last compaction finish.
    await phase(1)
    const compacting = await phase(COMPACTING_PERIODS, seconds)
    const end = { anonymousBytes: anonymousBytes(server.pid), sizeRatio: await traffic.sizeRatio() }
    await phase(1)
    const calm = await phase(CALM_PERIODS)
    await sleep(restSeconds * 1000)
    return { target, megabytes, compacting, calm, ...end, restedBytes: anonymousBytes(server.pid) }
  } finally {
    connection.close()
  }
}

/** Includes pages of files that were deleted before the kernel had written them. */
function writtenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))?.[1])
}

const COLUMNS: readonly [title: string, cell: (sample: FilledSample) => string][] = [
  ['stored', ({ megabytes }) => `${count(megabytes)} MB`],
  ['server', ({ target }) => target],
  ['p99 ms', ({ compacting }) => fixed(compacting.p99Ms, 1)],
  ['calm', ({ calm }) => fixed(calm.p99Ms, 1)],
  ['written ÷ values', ({ compacting }) => fixed(compacting.amplification, 1)],
  ['calm', ({ calm }) => fixed(calm.amplification, 1)],
  ['own MiB', (sample) => count(sample.anonymousBytes / 2 ** 20)],
  ['at rest', ({ restedBytes }) => count(restedBytes / 2 ** 20)],
  ['disk ÷ in use', ({ sizeRatio }) => fixed(sizeRatio, 2)],
]

export function filledTable(samples: readonly FilledSample[]): string {
  const titles = COLUMNS.map(([title]) => title)
  const rows = samples.map((sample) => COLUMNS.map(([, cell]) => cell(sample)))
  return table(titles, rows, { names: 2 })
}
