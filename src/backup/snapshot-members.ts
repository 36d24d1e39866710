/** Identifies the cluster of a snapshot of release 0.1.0, whose name does not say it. */

import { DatabaseReader } from '../bbolt/database-reader.ts'
import { SnapshotFile } from '../server/etcd-files/snapshot-file.ts'

/** Whether a snapshot lists one of the members. False for an unreadable file. */
export function isSnapshotOf(path: string, memberIds: readonly string[]): boolean {
  let file: SnapshotFile | undefined
  try {
    file = new SnapshotFile(path)
    for (const members of new DatabaseReader(file).records('members')) {
      // etcd omits leading zeros.
      const ids = members.map(({ key }) => Buffer.from(key).toString().padStart(16, '0'))
      if (ids.some((id) => memberIds.includes(id))) return true
    }
    return false
  } catch {
    return false
  } finally {
    file?.close()
  }
}
