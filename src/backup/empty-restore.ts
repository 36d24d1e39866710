/** `quorate restore --empty`: a successor without data, for a place that has nothing left to restore. */

import { INITIAL_AUTH_STATE } from '../auth/auth-state.ts'
import type { Logger } from '../base/ports.ts'
import {
  restoreHistory,
  type HistoryOptions,
  type Restored,
  type RestoredIdentity,
} from '../server/etcd-files/etcd-restore.ts'
import type { EtcdState } from '../server/etcd-files/etcd-state.ts'
import type { BackupStore } from './backup-store.ts'
import { readCatalog } from './chain/catalog.ts'
import { claimPlace } from './ownership.ts'
import { bumpBeyond, highestRevision } from './restore-bump.ts'

export interface EmptyRestoreOptions extends Pick<
  HistoryOptions,
  'dataDirectory' | 'walDirectory' | 'isDryRun'
> {
  /** Derives the new cluster's ids from its token with this suffix. */
  readonly identityOf: (tokenSuffix: string) => RestoredIdentity
}

const NO_DATA: EtcdState = {
  revision: 1,
  compactedRevision: -1,
  finishedCompactRevision: -1,
  alarms: [],
  auth: INITIAL_AUTH_STATE,
  leases: [],
  consistentIndex: 0,
}

/** Claims the place for the new cluster. The files that are left there stay. */
export async function restoreEmpty(
  store: BackupStore,
  options: EmptyRestoreOptions,
  logger: Logger,
  build = restoreHistory,
): Promise<Restored> {
  const bumpRevision = bumpBeyond(highestRevision(await readCatalog(store)), NO_DATA.revision)
  const identity = options.identityOf(` empty ${bumpRevision}`)
  const history = { ...options, file: store.location, bumpRevision, identityOf: () => identity }
  const restored = await build(async () => NO_DATA, history, logger)
  if (restored.ok && options.isDryRun !== true) await claimPlace(store, identity.clusterId)
  return restored
}
