/**
 * Global setup: all tests keep their temporary files in one folder, which is deleted after the run.
 * It is in memory if there is room, because thousands of small synced writes are slow on a disk.
 * Set TMPDIR to use another place.
 */

import { existsSync, mkdtempSync, readdirSync, rmSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const MEMORY = '/dev/shm'
const FREE_BYTES_MIN = 4 * 1024 ** 3
const PREFIX = 'quorate-tests-'

export default function setUp(): () => void {
  const base = process.env['TMPDIR'] === undefined && hasRoom() ? MEMORY : tmpdir()
  if (process.platform === 'linux') removeLeftovers(base)
  const folder = mkdtempSync(join(base, `${PREFIX}${process.pid}-`))
  process.env['TMPDIR'] = folder
  return () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
}

function hasRoom(): boolean {
  if (!existsSync(MEMORY)) return false
  const { bavail, bsize } = statfsSync(MEMORY)
  return bavail * bsize >= FREE_BYTES_MIN
}

/** Removes the folders of runs that were killed. */
function removeLeftovers(base: string): void {
  for (const name of readdirSync(base).filter((one) => one.startsWith(PREFIX))) {
    const [pid] = name.slice(PREFIX.length).split('-')
    if (!existsSync(`/proc/${pid}`)) rmSync(join(base, name), { recursive: true, force: true })
  }
}
