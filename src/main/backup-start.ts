/** The start of a member that has --backup-to and no data: it restores, or refuses to start empty. */

import type { BackupStore } from '../backup/backup-store.ts'
import { choosePoint, NoBackups, type ChosenPoint } from '../backup/chain/point-choice.ts'
import { readNotes, type MemberNote } from '../backup/member-notes.ts'
import { openBackupStore } from '../backup/store-opening.ts'
import { reasonOf } from '../base/reason.ts'
import type { BackupSettings } from '../config/backup-settings.ts'
import type { Origin, QueryCluster } from '../server/bootstrap/origin.ts'

interface Place {
  readonly store: BackupStore
  readonly notes: readonly MemberNote[]
  /** The newest state, the reason why none can be chosen, or undefined without backups. */
  readonly point: ChosenPoint | string | undefined
}

const QUERY_TIMEOUT_MS = 1000
const BY_HAND = 'restore by hand with "quorate restore", or name an empty place to start afresh'

/** Returns a sentence if founding an empty cluster would bury a backup. */
export async function refusalToFound(
  settings: BackupSettings,
  { clusterId, memberId, members }: Extract<Origin, { type: 'founded' }>,
  query: QueryCluster,
): Promise<string | undefined> {
  const place = await inspect(settings).catch(reasonOf)
  if (typeof place === 'string') {
    return `this member has no data, and cannot tell whether --backup-to holds a backup: ${place}`
  }
  if (place.point === undefined && place.notes.length === 0) return undefined
  // A founder may start for the first time after the others have begun the backup.
  if (!place.notes.some((note) => note.memberId === memberId)) {
    const urls = members.flatMap(({ id, peerUrls }) => (id === memberId ? [] : peerUrls))
    const answers = await Promise.all(urls.map((url) => query(url, QUERY_TIMEOUT_MS)))
    if (answers.some((one) => one.ok && one.cluster.clusterId === clusterId)) return undefined
  }
  return (
    `this member has no data, but a cluster has used ${settings.location} for its backup: check ` +
    `--data-dir, add --restore-if-empty to rejoin that cluster or restore it, ${BY_HAND}`
  )
}

async function inspect(settings: BackupSettings): Promise<Place> {
  const store = await openBackupStore(settings.location, settings)
  const notes = await readNotes(store)
  const point = await choosePoint(store, {}).catch((error: unknown) =>
    error instanceof NoBackups ? undefined : reasonOf(error),
  )
  return { store, notes, point }
}
