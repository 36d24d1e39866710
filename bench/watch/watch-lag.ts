/**
 * watch-lag: how far one watcher of all keys falls behind while clients put as fast as they can.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcConnection } from '../load-generator/connection.ts'
import { Load } from '../load-generator/load.ts'
import type { Options } from '../options.ts'
import { fixed, median, table } from '../report/table.ts'
import type { ServerProcess, Target } from '../servers/server-process.ts'
import { inTurns, withServer } from '../turns.ts'
import { ALL_KEYS, revisionOf, Watching } from './watching.ts'

interface Lag {
  readonly putsPerSecond: number
  /** The share of the events that the watcher had when the load ended. */
  readonly share: number
  /** The time that it needed for the rest. */
  readonly catchUpMs: number
}

export interface LagSample extends Lag {
  readonly target: string
  readonly clients: number
  readonly round: number
}

/** The load ends early, before the store reaches its quota. */
const BYTES_MAX = 1e9

export function benchWatchLag(targets: readonly Target[], options: Options): Promise<LagSample[]> {
  return inTurns(targets, options, async (target, round) => {
    const samples: LagSample[] = []
    for (const clients of options.clients) {
      const lag = await withServer(target, options, (server) => measure(server, clients, options))
      const percent = fixed(100 * lag.share, 1)
      console.error(
        `round ${round}  ${target.label}  ${clients} writers: ${percent}% of the events`,
      )
      samples.push({ target: target.label, clients, round, ...lag })
    }
    return samples
  })
}

export function watchLagTable(
  targets: readonly Target[],
  options: Options,
  samples: readonly LagSample[],
): string {
  const rows = options.clients.flatMap((clients) =>
    targets.map(({ label }) => {
      const own = samples.filter((it) => it.target === label && it.clients === clients)
      return [
        label,
        String(clients),
        fixed(median(own.map((it) => it.putsPerSecond)), 0),
        fixed(100 * Math.min(...own.map((it) => it.share)), 1),
        fixed(Math.max(...own.map((it) => it.catchUpMs)), 0),
      ]
    }),
  )
  const head = ['server', 'writers', 'puts/s', 'least % of events', 'longest catch-up ms']
  return table(head, rows, { names: 1 })
}

async function measure(server: ServerProcess, clients: number, options: Options): Promise<Lag> {
  const { keys, valueBytes, seconds } = options
  const { endpoints } = server
  const { host, port, certificate } = endpoints[0]!
  const connection = await GrpcConnection.connect(host, port, certificate)
  const watching = await Watching.open(endpoints[0]!, 1, () => ALL_KEYS)
  const firstRevision = await revisionOf(connection)
  const workload = { kind: 'put', keySpace: keys, valueBytes } as const
  const load = await Load.start({ endpoints, clients, workload })
  load.mark()
  let puts = 0
  const untilMs = performance.now() + seconds * 1000
  while (performance.now() < untilMs && puts * valueBytes < BYTES_MAX) {
    await sleep(100)
    puts = (await revisionOf(connection)) - firstRevision
  }
  const share = Math.min(1, watching.events / puts)
  const endMs = performance.now()
  const caughtUp = watching.untilEach(puts).then(() => performance.now() - endMs)
  const [{ perSecond }, catchUpMs] = await Promise.all([load.finish(), caughtUp])
  watching.close()
  connection.close()
  return { putsPerSecond: perSecond, share, catchUpMs }
}
