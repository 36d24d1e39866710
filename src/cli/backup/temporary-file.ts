/** Private local files for backups on their way to or from an object store. */

import { rmSync } from 'node:fs'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FileUser } from './backup-store.ts'

const FOLDER_PREFIX = 'quorate-transfer-'
const FILE = 'backup'
const ABANDONED_MS = 3_600_000

/** Lends `use` an unused path. The file is removed even if the process exits in the meantime. */
export async function withTemporaryFile<Result>(use: FileUser<Result>): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), FOLDER_PREFIX))
  const removeNow = (): void => rmSync(folder, { recursive: true, force: true })
  process.once('exit', removeNow)
  try {
    return await use(join(folder, FILE))
  } finally {
    await rm(folder, { recursive: true, force: true })
    process.off('exit', removeNow)
  }
}

/** Removes the files of killed processes. Those of other users are unreadable, and stay. */
export async function removeAbandonedTemporaryFiles(): Promise<void> {
  for (const name of await readdir(tmpdir()).catch(() => [])) {
    if (!name.startsWith(FOLDER_PREFIX)) continue
    const folder = join(tmpdir(), name)
    const found = await stat(join(folder, FILE)).catch(() => undefined)
    if (found === undefined || Date.now() - found.mtimeMs < ABANDONED_MS) continue
    await rm(folder, { recursive: true }).catch(() => undefined)
  }
}
