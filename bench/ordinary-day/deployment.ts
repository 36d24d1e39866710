/** Three members as docs/production.md sets them up, with their clients. */

import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../test/support/processes/free-port.ts'
import { SlowLink } from '../../test/support/processes/slow-link.ts'
import { TcpRelay } from '../../test/support/processes/tcp-relay.ts'
import type { Options } from '../options.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import { newPlace, ServerProcess, type Place, type Target } from '../servers/server-process.ts'
import { switchOnUsers } from '../servers/users.ts'
import { Cgroups } from '../storm/cgroup.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { Clients } from './clients.ts'

const DEFAULT_QUOTA_BYTES = 2 ** 31

export interface Deployment {
  readonly label: string
  readonly cluster: ServerCluster
  readonly clients: Clients
}

export async function deploy(
  target: Target,
  options: Options,
  cleanup: Cleanup,
): Promise<Deployment> {
  const folder = mkdtempSync(join(options.dataDir, 'quorate-bench-'))
  cleanup.add(() => rmSync(folder, { recursive: true, force: true }))
  const places: Place[] = []
  const metricsUrls: string[] = []
  for (const name of ['n1', 'n2', 'n3']) {
    places.push(await distant(await newPlace(name, folder), options, cleanup))
    metricsUrls.push(`http://127.0.0.1:${await freePort()}`)
  }
  const members = places.map((place, i) => {
    const command = [
      ...limited(target, options, cleanup),
      ...(target.kind === 'quorate' ? [`--backup-to=${join(folder, 'backup')}`] : []),
      '--initial-cluster-token=production',
      '--auto-compaction-retention=1h',
      `--listen-metrics-urls=${metricsUrls[i]}`,
    ]
    const own = { ...target, command, quotaBytes: DEFAULT_QUOTA_BYTES }
    const member = new ServerProcess(own, place, places)
    cleanup.add(() => member.abandon())
    return member
  })
  const cluster = await ServerCluster.of(members)
  const clients = new Clients(await switchOnUsers(cluster.endpoints[0]!), options.valueBytes)
  cleanup.add(() => clients.close())
  await clients.open(cluster.endpoints, metricsUrls)
  return { label: target.label, cluster, clients }
}

async function distant(place: Place, { roundTripMs }: Options, cleanup: Cleanup): Promise<Place> {
  if (roundTripMs === undefined) return place
  const relay = await TcpRelay.through(new SlowLink(roundTripMs / 2), place.peerPort)
  cleanup.add(() => relay.close())
  return { ...place, relayPort: relay.listensAt.port }
}

function limited(target: Target, { memoryMib, milliCores }: Options, cleanup: Cleanup): string[] {
  const groups = new Cgroups(cleanup)
  if (milliCores !== undefined) groups.limitCpu(milliCores)
  const flags = target.kind === 'quorate' ? groups.limitMemoryOrFlags(memoryMib) : []
  return groups.around([...target.command, ...flags])
}
