/** `restore` and `snapshot restore`: create a data directory from a snapshot or a backup folder. */

import type { Logger } from '../../base/ports.ts'
import { founding } from '../../server/bootstrap/origin.ts'
import { resolveToSameAddresses, lookUpHost } from '../../server/bootstrap/peer-places.ts'
import { readInitialCluster } from '../../config/initial-cluster.ts'
import { parseUrls, PEER_SCHEMES } from '../../config/server-url.ts'
import {
  restoreSnapshot,
  type Restored,
  type RestoredIdentity,
} from '../../server/etcd-files/etcd-restore.ts'
import { visible } from '../../config/texts.ts'
import { kindOfBackup, MISSING, withSnapshotAt } from '../../backup/backup-location.ts'
import { openBackupStore, type StoreOptions } from '../../backup/backup-store.ts'
import type { Action, Invocation } from '../command-spec.ts'
import { counted, print, warn } from '../output.ts'
import { Progress } from '../progress.ts'

interface Flags extends StoreOptions {
  readonly name: string
  readonly dataDir?: string
  readonly walDir?: string
  readonly initialCluster: string
  readonly initialClusterToken: string
  readonly initialAdvertisePeerUrls: string
  readonly skipHashCheck?: boolean
  readonly bumpRevision?: number
  readonly markCompacted?: boolean
  readonly rev?: number
  readonly at?: number
  readonly clusterId?: string
}

type Restore = Invocation<[location: string], Flags>

interface Destination {
  readonly dataDirectory: string
  readonly walDirectory: string | undefined
  readonly memberCount: number
  readonly identityOf: (tokenSuffix: string) => RestoredIdentity
}

const MARK_MISMATCH = '--mark-compacted is required with --bump-revision, and disallowed without it'

/** `snapshot restore` prints nothing on standard output, like etcdutl. */
export const snapshotRestore: Action = ({ args: [file], flags }: Restore) =>
  restoreFile(file, flags, process.stderr)

export const restore: Action = async ({ args: [location], flags }: Restore) => {
  const kind = await kindOfBackup(location)
  if (kind === 'missing') return fail(`cannot restore ${location}: ${MISSING}`, 1)
  if (kind === 'folder') return restorePoint(location, flags)
  if ((flags.rev ?? flags.at ?? flags.clusterId) !== undefined) {
    return fail(`--rev, --at and --cluster-id need a folder, and ${location} is not one`, 2)
  }
  return withSnapshotAt(location, flags, (file) => restoreFile(file, flags, process.stdout))
}

async function restoreFile(
  file: string,
  flags: Flags,
  report: NodeJS.WritableStream,
): Promise<number> {
  const { bumpRevision = 0, markCompacted = false, skipHashCheck = false } = flags
  if (bumpRevision > 0 !== markCompacted) return fail(MARK_MISMATCH, 2)
  const destination = await destinationOf(flags)
  if (typeof destination === 'string') return fail(destination, 2)
  const identity = destination.identityOf('')
  const options = { ...destination, file, identity, skipHashCheck, bumpRevision }
  const restored = await new Progress().during((progress) =>
    restoreSnapshot({ ...options, onRead: progress.reading('restoring') }, LOGGER),
  )
  if (!restored.ok) return fail(restored.message, 1)
  report.write(`${summaryOf(restored, destination)}\n`)
  return 0
}

async function restorePoint(location: string, flags: Flags): Promise<number> {
  const { rev: revision, at: timeMs, clusterId, bumpRevision } = flags
  if (revision !== undefined && timeMs !== undefined) return fail('use --rev or --at, not both', 2)
  if (bumpRevision === 0 && flags.markCompacted === true) return fail(MARK_MISMATCH, 2)
  if (flags.skipHashCheck === true) return fail('--skip-hash-check needs a single file', 2)
  const destination = await destinationOf(flags)
  if (typeof destination === 'string') return fail(destination, 2)
  const { restoreFolder } = await import('../../backup/folder-restore.ts')
  const store = await openBackupStore(location, flags)
  const options = { ...destination, revision, timeMs, clusterId, bumpRevision }
  const restored = await new Progress().during((progress) =>
    restoreFolder(store, { ...options, onRead: progress.reading('restoring') }, LOGGER),
  )
  if (!restored.ok) return fail(restored.message, 1)
  const lines = [summaryOf({ ...restored, revision: restored.sourceRevision }, destination)]
  if (restored.revision > restored.sourceRevision) {
    lines.push(`raised the revision to ${restored.revision} and compacted, so that clients reload`)
  }
  if (destination.memberCount > 1) {
    lines.push(
      `the cluster ID is ${restored.clusterId}; every member's restore must print the same`,
    )
  }
  print(lines)
  return 0
}

function summaryOf(
  { revision, keys, leases }: Extract<Restored, { ok: true }>,
  { dataDirectory }: Destination,
): string {
  const contents = `${counted(keys, 'key')} and ${counted(leases, 'lease')}`
  return `restored revision ${revision} with ${contents} to ${dataDirectory}`
}

/** Returns a message if a flag is wrong. */
async function destinationOf(flags: Flags): Promise<Destination | string> {
  const { name, initialCluster, initialClusterToken, initialAdvertisePeerUrls } = flags
  const urls = parseUrls(initialAdvertisePeerUrls, PEER_SCHEMES)
  if (!urls.ok) return `invalid value for --initial-advertise-peer-urls: ${urls.reason}`
  const settings = { name, state: 'new', advertisedPeerUrls: urls.urls } as const
  const cluster = readInitialCluster(initialCluster, '--initial-cluster', settings)
  if (!cluster.ok) return cluster.message
  const { doubt } = cluster
  if (
    doubt !== undefined &&
    !(await resolveToSameAddresses(doubt.listed, doubt.advertised, lookUpHost))
  ) {
    return doubt.message
  }
  return {
    dataDirectory: flags.dataDir ?? `${name}.etcd`,
    walDirectory: flags.walDir,
    memberCount: cluster.members.length,
    identityOf: (suffix) => founding(name, cluster.members, initialClusterToken + suffix),
  }
}

function fail(message: string, exitCode: number): number {
  warn(visible(message))
  return exitCode
}

/** Shows only the store's warnings and errors. */
const LOGGER: Logger = { debug: () => undefined, info: () => undefined, warn, error: warn }
