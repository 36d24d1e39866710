/** Three members as docs/production.md sets them up, with their clients. */

import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../test/support/processes/free-port.ts'
import { SlowLink } from '../../test/support/processes/slow-link.ts'
import type { Options } from '../options.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import type { Target } from '../servers/server-process.ts'
import { switchOnUsers } from '../servers/users.ts'
import { Cgroups } from '../storm/cgroup.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { Clients } from './clients.ts'

const MEMBERS = 3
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
  const metricsUrls: string[] = []
  while (metricsUrls.length < MEMBERS) metricsUrls.push(`http://127.0.0.1:${await freePort()}`)
  const { roundTripMs } = options
  const withQuota = { ...target, quotaBytes: DEFAULT_QUOTA_BYTES }
  const cluster = await ServerCluster.start(withQuota, {
    nodes: MEMBERS,
    dataDir: folder,
    token: 'production',
    cleanup,
    newLink: () => (roundTripMs === undefined ? undefined : new SlowLink(roundTripMs / 2)),
    commandOf: (index) => [
      ...limited(target, options, cleanup),
      ...(target.kind === 'quorate' ? [`--backup-to=${join(folder, 'backup')}`] : []),
      '--auto-compaction-retention=1h',
      `--listen-metrics-urls=${metricsUrls[index]}`,
    ],
  })
  const clients = new Clients(await switchOnUsers(cluster.endpoints[0]!), options.valueBytes)
  cleanup.add(() => clients.close())
  await clients.open(cluster.endpoints, metricsUrls)
  return { label: target.label, cluster, clients }
}

export function limited(
  target: Target,
  { memoryMib, milliCores }: Options,
  cleanup: Cleanup,
): string[] {
  const groups = new Cgroups(cleanup)
  if (milliCores !== undefined) groups.limitCpu(milliCores)
  const flags = target.kind === 'quorate' ? groups.limitMemoryOrFlags(memoryMib) : []
  return groups.around([...target.command, ...flags])
}
