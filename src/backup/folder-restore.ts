/** `quorate restore FOLDER`: creates a data directory from any point of a backup. */

import { createHash } from 'node:crypto'
import type { Logger } from '../base/ports.ts'
import { reasonOf } from '../base/reason.ts'
import {
  restoreHistory,
  type HistoryOptions,
  type ReadHistory,
  type Restored,
  type RestoredIdentity,
} from '../server/etcd-files/etcd-restore.ts'
import type { EtcdState } from '../server/etcd-files/etcd-state.ts'
import type { BackupStore } from './backup-store.ts'
import { choosePoint, type BackupTarget } from './chain/point-choice.ts'

export interface FolderRestoreOptions
  extends BackupTarget, Pick<HistoryOptions, 'dataDirectory' | 'walDirectory' | 'onRead'> {
  /** By default, the revision is raised beyond any that clients can have seen. */
  readonly bumpRevision: number | undefined
  /** Derives the new cluster's ids from its token with this suffix. */
  readonly identityOf: (tokenSuffix: string) => RestoredIdentity
}

export type RestoredPoint =
  | Extract<Restored, { ok: false }>
  | (Extract<Restored, { ok: true }> & {
      /** The source's revision, before the bump. */
      readonly sourceRevision: number
      readonly clusterId: string
    })

/** Covers a week of lost writes at 1,500 a second. */
const BUMP = 1_000_000_000

export async function restoreFolder(
  store: BackupStore,
  options: FolderRestoreOptions,
  logger: Logger,
): Promise<RestoredPoint> {
  const file = store.location
  const point = await choosePoint(store, options).catch(reasonOf)
  if (typeof point === 'string') return { ok: false, message: `cannot restore ${file}: ${point}` }
  // The folder may also hold the backups of an earlier restore, which had a bump of its own.
  const bumpRevision = options.bumpRevision ?? BUMP * (1 + Math.round(point.revisionsAfter / BUMP))
  const read: ReadHistory = (add, history) => {
    const warn = (text: string): void => logger.warn(`warning: ${text}`)
    return point.read({ add, warn, onRead: options.onRead, leasesInUse: () => history.leasesInUse })
  }
  let clusterId = ''
  const identityOf = (state: EtcdState): RestoredIdentity => {
    const identity = options.identityOf(fingerprintOf(point.clusterId, state, bumpRevision))
    clusterId = identity.clusterId
    return identity
  }
  const restored = await restoreHistory(
    read,
    { ...options, file, bumpRevision, identityOf },
    logger,
  )
  if (!restored.ok) return restored
  return { ...restored, sourceRevision: restored.revision - bumpRevision, clusterId }
}

/**
 * The cluster id depends on the restored state. It therefore differs from the source's, whatever the
 * token, and members that were restored to different states refuse each other.
 */
function fingerprintOf(sourceId: string, state: EtcdState, bumpRevision: number): string {
  const { revision, compactedRevision, leases, auth } = state
  const history = bumpRevision > 0 ? ['bumped', bumpRevision] : ['compacted', compactedRevision]
  const parts = [sourceId, revision, history, auth.enabled, auth.revision]
  const hash = createHash('sha256').update(parts.join(' '))
  for (const { id, ttl } of leases) hash.update(` ${id}:${ttl}`)
  return hash.digest('hex')
}
