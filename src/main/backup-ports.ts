/** The real place of --backup-to, for the start of a member without data. */

import { openBackupStore } from '../backup/store-opening.ts'
import type { BackupStore } from '../backup/backup-store.ts'
import { SYSTEM_CLOCK } from '../backup/system-clock.ts'
import { assert } from '../base/assert.ts'
import type { Config } from '../config/config.ts'
import type { BackupPorts } from '../recovery/start/origin-search.ts'
import { signatureOf } from '../recovery/place/signature.ts'

/** Takes the settings as given. */
export function backupPorts(asked: Config): BackupPorts {
  const { backup: place, dataDirectory } = asked
  assert(place !== undefined, 'the member has --backup-to')
  const options = { ...place, scratchFolder: process.env['TMPDIR'] || dataDirectory }
  let store: BackupStore | undefined
  return {
    signature: signatureOf(asked),
    place,
    openStore: async () => (store ??= await openBackupStore(place.location, options)),
    clock: SYSTEM_CLOCK,
  }
}
