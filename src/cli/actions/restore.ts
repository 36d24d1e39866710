/** `restore` and `snapshot restore`: create a data directory from a snapshot, as etcdutl does. */

import type { Logger } from '../../base/ports.ts'
import { founding } from '../../server/bootstrap/origin.ts'
import { resolveToSameAddresses, lookUpHost } from '../../server/bootstrap/peer-places.ts'
import { readInitialCluster } from '../../config/initial-cluster.ts'
import { parseUrls, PEER_SCHEMES } from '../../config/server-url.ts'
import { restoreSnapshot, type RestoreOptions } from '../../server/etcd-files/etcd-restore.ts'
import { visible } from '../../config/texts.ts'
import type { Action, Invocation } from '../command-spec.ts'
import { counted, warn } from '../output.ts'
import { Progress } from '../progress.ts'

interface Flags {
  readonly name: string
  readonly dataDir?: string
  readonly walDir?: string
  readonly initialCluster: string
  readonly initialClusterToken: string
  readonly initialAdvertisePeerUrls: string
  readonly skipHashCheck?: boolean
  readonly bumpRevision: number
  readonly markCompacted?: boolean
}

/** The summary goes to `report`: etcdutl prints nothing on standard output, but `restore` does. */
export function restore(report: NodeJS.WritableStream): Action {
  return async ({ args: [file], flags }: Invocation<[file: string], Flags>) => {
    const options = await optionsOf(file, flags)
    if (typeof options === 'string') return fail(options, 2)
    const restored = await new Progress().during((progress) =>
      restoreSnapshot({ ...options, onRead: progress.reading('restoring') }, LOGGER),
    )
    if (!restored.ok) return fail(restored.message, 1)
    const contents = `${counted(restored.keys, 'key')} and ${counted(restored.leases, 'lease')}`
    report.write(
      `restored revision ${restored.revision} with ${contents} to ${options.dataDirectory}\n`,
    )
    return 0
  }
}

/** Returns the options, or a message that says which flag is wrong. */
async function optionsOf(file: string, flags: Flags): Promise<RestoreOptions | string> {
  const { name, initialCluster, initialClusterToken, initialAdvertisePeerUrls } = flags
  if (flags.bumpRevision > 0 !== (flags.markCompacted === true)) {
    return '--mark-compacted is required with --bump-revision, and disallowed without it'
  }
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
    file,
    dataDirectory: flags.dataDir ?? `${name}.etcd`,
    walDirectory: flags.walDir,
    identity: founding(name, cluster.members, initialClusterToken),
    skipHashCheck: flags.skipHashCheck === true,
    bumpRevision: flags.bumpRevision,
  }
}

function fail(message: string, exitCode: number): number {
  warn(visible(message))
  return exitCode
}

/** Shows only the store's warnings and errors. */
const LOGGER: Logger = { debug: () => undefined, info: () => undefined, warn, error: warn }
