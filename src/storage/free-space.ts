/**
 * Checks for free space before optional files are written. They must leave a reserve, because a
 * server exits when it cannot write its log.
 */

import type { StatsFs } from 'node:fs'
import { statfs } from 'node:fs/promises'

/** The reserve: this many bytes, or this share of a small disk. */
const FREE_BYTES_MIN = 1024 ** 3
const FREE_SHARE_MIN = 0.1
/** Bytes written between two checks. Other programs fill the disk too. */
const CHECK_BYTES = 16 * 1024 * 1024

export interface SpaceCalls {
  statfs(path: string): Promise<StatsFs & { readonly frsize?: number }>
}

export interface DiskSpace {
  readonly freeBytes: number
  /** The reserve. */
  readonly keptBytes: number
}

export const UNLIMITED_SPACE: DiskSpace = { freeBytes: Infinity, keptBytes: 0 }

export async function diskSpace(
  folder: string,
  calls: SpaceCalls = { statfs },
): Promise<DiskSpace> {
  // The counts are in units of `frsize`, which Node 20 does not report. It differs on virtiofs.
  const { bavail, blocks, bsize, frsize = bsize } = await calls.statfs(folder)
  // Some file systems, such as ramfs, report no size.
  if (blocks === 0) return UNLIMITED_SPACE
  const keptBytes = Math.min(FREE_BYTES_MIN, blocks * frsize * FREE_SHARE_MIN)
  return { freeBytes: bavail * frsize, keptBytes }
}

/** Rejects if writing `neededBytes` to `folder` would use up the reserve. */
export async function checkFreeSpace(
  folder: string,
  neededBytes: number,
  calls: SpaceCalls = { statfs },
): Promise<void> {
  const { freeBytes, keptBytes } = await diskSpace(folder, calls)
  if (freeBytes - neededBytes >= keptBytes) return
  const [needed, free, kept] = [neededBytes, freeBytes, keptBytes].map(megabytes)
  const text = `the disk is too full: ${needed} to write, ${free} free, of which ${kept} stay free`
  throw Object.assign(new Error(text), { code: 'ENOSPC' })
}

/** Rechecks the free space periodically during a long write. */
export class FreeSpaceCheck {
  readonly #folder: string
  readonly #check: typeof checkFreeSpace
  #sinceCheck = CHECK_BYTES

  constructor(folder: string, check = checkFreeSpace) {
    this.#folder = folder
    this.#check = check
  }

  /** Call before writing `bytes`. `laterBytes` more are known to follow. */
  async onWrite(bytes: number, laterBytes = 0): Promise<void> {
    if (this.#sinceCheck >= CHECK_BYTES) {
      await this.#check(this.#folder, bytes + laterBytes)
      this.#sinceCheck = 0
    }
    this.#sinceCheck += bytes
  }
}

function megabytes(bytes: number): string {
  return `${Math.ceil(bytes / 1e6)} MB`
}
