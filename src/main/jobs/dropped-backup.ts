/** Marks the repositories of a cluster that goes on without --backup-to as outdated. */

import { schemeOf } from '../../backup/stores/backup-store.ts'
import { FolderStore } from '../../backup/stores/folder-store.ts'
import { SYSTEM_CLOCK } from '../../backup/system-clock.ts'
import type { Logger } from '../../base/ports.ts'
import { FormerRepositories } from '../../recovery/repository/former-repositories.ts'
import type { MemberServer } from '../../server/server.ts'

/** Never rejects, but may hang. */
export async function markOutdated(server: MemberServer, logger: Logger): Promise<void> {
  const formers = new FormerRepositories({
    clock: SYSTEM_CLOCK,
    member: { log: (level, text) => logger[level](text) },
    openFormer: async (location) => {
      // A guess would send the bucket's name and the member's credentials to the wrong provider.
      if (schemeOf(location) !== undefined) throw new Error('its S3 endpoint is no longer known')
      return new FolderStore(location)
    },
  })
  const { list: repositories } = server.view.applier.repositories
  const facts = { clusterId: server.identity.clusterId, repositories, location: '' }
  // An id that follows from the last backup lets a copy of the volumes leave only one note.
  const id = Math.round(repositories[0]?.savedTimeMs ?? 0)
    .toString(16)
    .padStart(16, '0')
  formers.remember(facts)
  await formers.noteMove(facts, { id })
}
