/**
 * Creates the data directory of a standby's first member. The other members start empty, and get
 * their state from it, so one snapshot of the source is enough.
 */

import { randomUUID } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import type { Logger } from '../base/ports.ts'
import type { EtcdClient } from '../client/etcd-client.ts'
import { readInitialCluster } from '../config/initial-cluster.ts'
import { founding } from '../server/bootstrap/origin.ts'
import { restoreSnapshot } from '../server/etcd-files/etcd-restore.ts'
import { downloadSnapshot } from '../backup/snapshot-download.ts'
import { withTemporaryFile } from '../backup/temporary-file.ts'
import { counted, keysText, warn } from '../cli/output.ts'
import { Progress } from '../cli/progress.ts'
import { UsageError } from '../cli/usage-error.ts'
import { headerOf } from './clients.ts'

export interface CreationOptions {
  readonly dataDirectory: string
  readonly walDirectory?: string | undefined
  readonly name: string
  /** Defaults to a lone member with the default peer URL. */
  readonly initialCluster?: string | undefined
}

/** Shows only the store's warnings and errors. */
const LOGGER: Logger = { debug: () => undefined, info: () => undefined, warn, error: warn }

/** Returns the lines to print. */
export async function createStandby(
  source: EtcdClient,
  options: CreationOptions,
): Promise<string[]> {
  const { dataDirectory, name, initialCluster = `${name}=http://localhost:2380` } = options
  const settings = { name, state: 'existing', advertisedPeerUrls: [] } as const
  const cluster = readInitialCluster(initialCluster, '--initial-cluster', settings)
  if (!cluster.ok) throw new UsageError(cluster.message)
  // With an id of its own, clients and members cannot mistake it for the source or an earlier standby.
  const identity = founding(name, cluster.members, randomUUID())
  const { clusterId: standbyOf } = await headerOf(source)
  const parent = dirname(resolve(dataDirectory))
  await mkdir(parent, { recursive: true })
  return withTemporaryFile(async (file) => {
    const restored = await new Progress().during(async (progress) => {
      await downloadSnapshot(source, file, progress)
      const exact = { skipHashCheck: false, bumpRevision: 0, onRead: progress.reading('restoring') }
      return restoreSnapshot({ ...options, ...exact, file, identity, standbyOf }, LOGGER)
    })
    if (!restored.ok) throw new Error(restored.message.replace(file, "the source's snapshot"))
    const contents = `${keysText(restored.keys)} and ${counted(restored.leases, 'lease')}`
    const start =
      cluster.members.length === 1
        ? 'start the server on it'
        : `start ${name} on it, and then the other members without data, all with --initial-cluster-state existing`
    return [
      `created a standby in ${dataDirectory} at revision ${restored.revision}, with ${contents}`,
      `next, ${start}; then run "quorate standby --from" without --create`,
    ]
  }, parent)
}
