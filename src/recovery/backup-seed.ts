/** The start of a member that has --backup-to and no data: it restores, or refuses to start empty. */

import { randomUUID } from 'node:crypto'
import type { BackupStore } from '../backup/backup-store.ts'
import { choosePoint, NoBackups, type ChosenPoint } from '../backup/chain/point-choice.ts'
import { restoreFolder } from '../backup/folder-restore.ts'
import { membersOf, readNotes, type MemberNote } from '../backup/member-notes.ts'
import { openBackupStore } from '../backup/store-opening.ts'
import type { Logger } from '../base/ports.ts'
import { reasonOf } from '../base/reason.ts'
import type { BackupSettings } from '../config/backup-settings.ts'
import type { Config } from '../config/config.ts'
import type { Origin, QueryCluster } from '../server/bootstrap/origin.ts'
import type { Offers, Seed } from '../server/bootstrap/seed.ts'

interface Place {
  readonly store: BackupStore
  readonly notes: readonly MemberNote[]
  /** The newest state, the reason why none can be chosen, or undefined without backups. */
  readonly point: ChosenPoint | string | undefined
}

interface Offer {
  /** The newest revision. It is 0 if there are only notes, -1 for nothing, and Infinity for a problem. */
  readonly rank: number
  readonly timeMs: number
  readonly clusterId: string
  /** The member has written to this place before. */
  readonly isOwn: boolean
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

/**
 * Members may name their own disks, so the one with the highest revision restores. A problem with the
 * place stops only a restore, and never a member that can rejoin its cluster.
 */
export async function backupSeed(
  { name, dataDirectory, walDirectory }: Config,
  settings: BackupSettings,
  logger: Logger,
): Promise<Seed> {
  const place = await inspect(settings).catch(reasonOf)
  const own = offerOf(place, name)
  const fill: Seed['fill'] = async (identityOf, offers) => {
    const refused = (reason: string) => `no member has data, and the restore failed: ${reason}`
    if (typeof place === 'string') return refused(place)
    const doubt = doubtAbout(place, parsed(offers))
    if (doubt !== undefined) return refused(`${settings.location} ${doubt}; ${BY_HAND}`)
    logger.warn('no member has data; restoring the backup', { place: settings.location })
    const options = { dataDirectory, walDirectory, allowsOtherFiles: true, bumpRevision: undefined }
    // A second restore of the same state must not be taken for the first one's cluster.
    const nonce = randomUUID()
    const unique = (suffix: string) => identityOf(suffix + nonce)
    const restored = await restoreFolder(
      place.store,
      { ...options, isNewestPlace: true, identityOf: unique },
      logger,
    )
    if (!restored.ok) return restored.message
    logger.warn('restored the backup; later writes are lost', {
      'backup-revision': restored.sourceRevision,
      'backup-time': new Date(restored.timeMs).toISOString(),
      keys: restored.keys,
      revision: restored.revision,
    })
    return undefined
  }
  const offer = [own.rank, own.timeMs, own.clusterId, own.isOwn].join(' ')
  return { offer, mayFoundEmpty: own.rank < 0, choose, fill }
}

async function inspect(settings: BackupSettings): Promise<Place> {
  const store = await openBackupStore(settings.location, settings)
  const notes = await readNotes(store)
  const point = await choosePoint(store, {}).catch((error: unknown) =>
    error instanceof NoBackups ? undefined : reasonOf(error),
  )
  return { store, notes, point }
}

function offerOf(place: Place | string, name: string): Offer {
  const { point, notes } = typeof place === 'string' ? { point: place, notes: [] } : place
  const isOwn = notes.some((note) => note.name === name)
  if (typeof point === 'object') {
    return { rank: point.revision, timeMs: point.timeMs ?? 0, clusterId: point.clusterId, isOwn }
  }
  const rank = point === undefined ? Math.min(notes.length, 1) - 1 : Infinity
  return { rank, timeMs: 0, clusterId: '', isOwn }
}

function parsed(offers: Offers): ReadonlyMap<string, Offer> {
  const parse = ([rank, timeMs, clusterId = '', isOwn]: string[]): Offer => {
    return { rank: Number(rank), timeMs: Number(timeMs), clusterId, isOwn: isOwn === 'true' }
  }
  return new Map([...offers].map(([name, text]) => [name, parse(text.split(' '))]))
}

function choose(offers: Offers): string | undefined {
  const all = [...parsed(offers)]
  const best = Math.max(0, ...all.map(([, { rank }]) => rank))
  return all.find(([, { rank }]) => rank === best)?.[0]
}

/** Returns a phrase about the place if it may not have the newest state of a cluster that is gone. */
function doubtAbout(
  { point, notes }: Place,
  offers: ReadonlyMap<string, Offer>,
): string | undefined {
  if (point === undefined) return 'was used by a cluster, but no member has its backup'
  if (typeof point === 'string') return `cannot be used: ${point}`
  const { members, elsewhere } = membersOf(notes, point.clusterId)
  const unlisted = members.filter((name) => !offers.has(name)).join(', ')
  if (unlisted) {
    return `is the backup of a cluster that may still run on ${unlisted}, which --initial-cluster lacks`
  }
  const lost = elsewhere.filter((name) => offers.get(name)?.isOwn !== true).join(', ')
  if (lost) return `may be stale, because the backups of ${lost} went to a place that is empty now`
  const { clusterId, timeMs = 0 } = point
  const [later] =
    [...offers].find(([, one]) => one.clusterId !== clusterId && one.timeMs > timeMs) ?? []
  return later && `has the highest revision, but ${later} has a later backup of another cluster`
}
