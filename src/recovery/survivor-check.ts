/**
 * --force-new-cluster continues with one member's data. If that member was down during the last
 * writes, its backup has a newer state, and the start would silently lose those writes.
 */

import type { BackupStore } from '../backup/backup-store.ts'
import { headOf, readCatalog, type History } from '../backup/chain/catalog.ts'
import { openBackupStore } from '../backup/store-opening.ts'
import { reasonOf } from '../base/reason.ts'
import type { BackupSettings } from '../config/backup-settings.ts'
import type { Config } from '../config/config.ts'
import type { Survivor } from '../server/bootstrap/forced-cluster.ts'

export type SurvivorSettings = Pick<
  Config,
  'name' | 'dataDirectory' | 'walDirectory' | 'initialClusterToken'
> & { readonly initialAdvertisePeerUrls: readonly { readonly href: string }[] }

type PlaceSettings = Pick<BackupSettings, 'location' | 's3Endpoint' | 'restoresIfEmpty'>

/** Returns a sentence if the survivor must not continue alone. It only reads the place. */
export async function refusalToForce(
  survivor: Survivor,
  member: SurvivorSettings,
  place: PlaceSettings,
  open: () => Promise<BackupStore> = () => openBackupStore(place.location, place),
): Promise<string | undefined> {
  let newest: History | undefined
  try {
    newest = headOf(await readCatalog(await open()), survivor.clusterId)?.last
  } catch (error) {
    return (
      `--force-new-cluster cannot tell whether the backup in ${place.location} is newer than this ` +
      `member: ${reasonOf(error)}; repair that, or ${insistence(place)}`
    )
  }
  if (newest === undefined || newest.end.revision <= survivor.revision) return undefined
  const folders = [member.dataDirectory, member.walDirectory].filter(Boolean).join(' and ')
  const drop = commandOf(['backup', ...placeWords(place), '--drop-history', 'N'])
  return (
    `--force-new-cluster would lose writes: this member ends at revision ${survivor.revision}, but ` +
    `its backup in ${place.location} has revision ${newest.end.revision}. To lose them on purpose, ` +
    `${insistence(place)}; the backup then has two histories, which "${drop}" settles. To keep them, ` +
    `use a more current survivor, or move ${folders} aside and run: ` +
    restoreCommand(newest, member, place)
  )
}

function insistence({ restoresIfEmpty }: PlaceSettings): string {
  return `start once without --backup-to${restoresIfEmpty ? ' and --restore-if-empty' : ''}`
}

/** Like the forced start, the restore gives a cluster of this member alone. */
function restoreCommand(history: History, member: SurvivorSettings, place: PlaceSettings): string {
  const { name, dataDirectory, walDirectory, initialClusterToken } = member
  const urls = member.initialAdvertisePeerUrls.map(({ href }) => href)
  return commandOf([
    ...['restore', ...placeWords(place)],
    ...['--cluster-id', history.clusterId, '--history', String(history.number)],
    ...['--name', name, '--data-dir', dataDirectory],
    ...(walDirectory === undefined ? [] : ['--wal-dir', walDirectory]),
    ...['--initial-advertise-peer-urls', urls.join()],
    ...['--initial-cluster', urls.map((url) => `${name}=${url}`).join()],
    ...['--initial-cluster-token', initialClusterToken],
  ])
}

function placeWords({ location, s3Endpoint }: PlaceSettings): string[] {
  return s3Endpoint === '' ? [location] : [location, '--s3-endpoint', s3Endpoint]
}

function commandOf(words: readonly string[]): string {
  const quoted = (word: string): string =>
    /^[\w/.,:=@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
  return ['quorate', ...words.map(quoted)].join(' ')
}
