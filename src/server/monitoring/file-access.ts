/**
 * Passes a log file's mode and owners on to its successor, so that a log shipper can keep reading.
 */

import { fchmodSync, fchownSync, fstatSync, type Stats } from 'node:fs'

const UNCHANGED = -1

/** Copies as much as this user may. The rights of a group never go to another group. */
export function copyAccess({ mode, uid, gid }: Stats, fd: number): void {
  ifPermitted(() => fchownSync(fd, UNCHANGED, gid))
  ifPermitted(() => fchmodSync(fd, mode & (fstatSync(fd).gid === gid ? 0o777 : 0o707)))
  ifPermitted(() => fchownSync(fd, uid, UNCHANGED))
}

function ifPermitted(change: () => void): void {
  try {
    change()
  } catch {
    // The server can still write the log.
  }
}
