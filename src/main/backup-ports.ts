/** The real repository of --backup-to, for the start of a member without data. */

import { openBackupStore } from '../backup/store-opening.ts'
import type { BackupStore } from '../backup/backup-store.ts'
import { SYSTEM_CLOCK } from '../backup/system-clock.ts'
import { assert } from '../base/assert.ts'
import type { Config } from '../config/config.ts'
import type { BackupPorts } from '../recovery/start/origin-search.ts'
import { signatureOf } from '../recovery/repository/signature.ts'

/** Takes the settings as given. */
export function backupPorts(asked: Config): BackupPorts {
  const { backup: repository, dataDirectory } = asked
  assert(repository !== undefined, 'the member has --backup-to')
  const options = { ...repository, scratchFolder: process.env['TMPDIR'] || dataDirectory }
  let store: BackupStore | undefined
  return {
    signature: signatureOf(asked),
    repository,
    openStore: async () => (store ??= await openBackupStore(repository.location, options)),
    clock: SYSTEM_CLOCK,
  }
}
