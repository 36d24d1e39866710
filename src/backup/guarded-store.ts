/** A store that checks before each change that the place is still the right one. */

import type { BackupStore } from './backup-store.ts'
import type { BackupClock } from './ports.ts'

/** A request to S3 costs money, and a bucket is never unmounted, so a success counts this long. */
const REMOTE_TRUST_MS = 30_000
const REMOTE_INTERVAL_MS = 1000

/** `admit` rejects with the reason if nothing may be written or removed. Reads are not checked. */
export function guardedStore(
  store: BackupStore,
  clock: Pick<BackupClock, 'nowMs'>,
  admit: () => Promise<void>,
): BackupStore {
  const trustMs = store.writeIntervalMs > REMOTE_INTERVAL_MS ? REMOTE_TRUST_MS : 0
  let trustedUntilMs = -Infinity
  const check = async (): Promise<void> => {
    if (clock.nowMs() < trustedUntilMs) return
    await admit()
    trustedUntilMs = clock.nowMs() + trustMs
  }
  const guarded = <Result>(change: () => Promise<Result>): Promise<Result> => check().then(change)
  // A mount may go away after the first check. The file then lands below the mount point, and the log
  // would have a gap if it counted as saved.
  const confirmed = (save: () => Promise<void>): Promise<void> => guarded(save).then(check)
  return {
    location: store.location,
    writeIntervalMs: store.writeIntervalMs,
    locationOf: (name) => store.locationOf(name),
    list: (prefix) => store.list(prefix),
    read: (name) => store.read(name),
    withFile: (name, use) => store.withFile(name, use),
    write: (name, bytes) => confirmed(() => store.write(name, bytes)),
    // A folder's scratch file is in the place itself.
    withScratch: (name, use) => guarded(() => store.withScratch(name, use)),
    store: (name, path) => confirmed(() => store.store(name, path)),
    remove: (name) => guarded(() => store.remove(name)),
    removeAbandoned: (isOwn) => guarded(() => store.removeAbandoned(isOwn)),
  }
}
