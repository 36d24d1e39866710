/** slow-watcher: the rate of writers beside one watcher whose link is too slow for their events. */

import { setTimeout as sleep } from 'node:timers/promises'
import { SlowLink } from '../../test/support/processes/slow-link.ts'
import { TcpRelay } from '../../test/support/processes/tcp-relay.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { Load } from '../load-generator/load.ts'
import type { Options } from '../options.ts'
import { fixed, median, table } from '../report/table.ts'
import type { ServerProcess, Target } from '../servers/server-process.ts'
import { backAndForth, inTurns, withServer } from '../turns.ts'
import { ALL_KEYS, revisionOf, Watching } from './watching.ts'

interface Rates {
  /** Puts a second, without and with the watcher. */
  readonly alone: number
  readonly beside: number
  readonly eventsPerSecond: number
}

export interface SlowWatcherSample extends Rates {
  readonly target: string
  readonly round: number
}

/** The phases with the watcher, and also those without it. */
const PHASES = 4

export function benchSlowWatcher(
  targets: readonly Target[],
  options: Options,
): Promise<SlowWatcherSample[]> {
  return inTurns(targets, options, async (target, round) => {
    const rates = await withServer(target, options, (server) => measure(server, options))
    console.error(`round ${round}  ${target.label}: ${fixed(rates.beside / rates.alone, 2)}`)
    return [{ target: target.label, round, ...rates }]
  })
}

export function slowWatcherTable(
  targets: readonly Target[],
  samples: readonly SlowWatcherSample[],
): string {
  const rows = targets.map(({ label }) => {
    const own = samples.filter(({ target }) => target === label)
    return [
      label,
      fixed(median(own.map(({ alone }) => alone)), 0),
      fixed(median(own.map(({ beside }) => beside)), 0),
      fixed(median(own.map(({ alone, beside }) => beside / alone)), 2),
      fixed(median(own.map(({ eventsPerSecond }) => eventsPerSecond)), 0),
    ]
  })
  return table(['server', 'puts/s alone', 'beside', 'ratio', 'events/s'], rows, { names: 1 })
}

/**
 * The watcher comes and goes under one load, because the machine's speed varies more than the
 * result.
 */
async function measure({ endpoints }: ServerProcess, options: Options): Promise<Rates> {
  const { clients, keys, valueBytes, seconds, warmUpSeconds, linkMegabytes } = options
  const endpoint = endpoints[0]!
  const link = new SlowLink()
  link.bytesPerSecond = linkMegabytes * 1e6
  const relay = await TcpRelay.through(link, endpoint.port)
  const connection = await GrpcConnection.connect(
    endpoint.host,
    endpoint.port,
    endpoint.certificate,
  )
  const workload = { kind: 'put', keySpace: keys, valueBytes } as const
  const load = await Load.start({ endpoints, clients: clients[0]!, workload })
  await sleep(warmUpSeconds * 1000)
  const rates = { alone: 0, beside: 0, eventsPerSecond: 0 }
  for (const phase of backAndForth(['alone', 'beside'] as const, PHASES)) {
    const watchers = phase === 'beside' ? 1 : 0
    const slow = { ...endpoint, ...relay.listensAt }
    const watching = await Watching.open(slow, watchers, () => ALL_KEYS)
    const [first, startMs] = [await revisionOf(connection), performance.now()]
    await sleep(seconds * 1000)
    const puts = (await revisionOf(connection)) - first
    const totalSeconds = (PHASES * (performance.now() - startMs)) / 1000
    rates[phase] += puts / totalSeconds
    rates.eventsPerSecond += watching.events / totalSeconds
    watching.close()
  }
  await load.finish()
  connection.close()
  relay.close()
  return rates
}
