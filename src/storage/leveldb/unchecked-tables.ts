/**
 * The tables of a database that was opened without reading them. LevelDB does not look at the checksums of
 * what it merges: of a damaged table it makes whole ones, in which records are changed or missing. So each
 * table has one more name until it is checked, and stays when LevelDB replaces it:
 *
 *     state/000012.ldb ──────────────────┐
 *     state/links/unchecked/000012.ldb ──┴── the file
 *
 * A damaged one keeps that name. The next start finds it there, and is refused.
 */

import { link, mkdir, readdir, rm, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { isMainThread } from 'node:worker_threads'

import { damageOf } from './level-files.ts'
import { fileName, readVersion } from './level-manifest.ts'
import { uncheckedFolder } from './table-links.ts'

/** After a table comes a rest of so many times as long as it took: clients have the processor. */
const REST = 50
/** A server does not wait for a rest to stop; a thread of its own would end in the first one. */
const KEEPS_ALIVE = { ref: !isMainThread }

/** Before the database is opened unchecked. Rejects where files cannot have a second name. */
export async function keepUnchecked(directory: string): Promise<void> {
  const folder = uncheckedFolder(directory)
  const version = await readVersion(directory)
  if (typeof version !== 'object') return
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const names = [...version.tables.keys()].map((number) => fileName(number, 'ldb'))
  await Promise.all(names.map((name) => link(join(directory, name), join(folder, name))))
}

/**
 * Before the database is opened: a phrase about a damaged table that LevelDB has replaced since an earlier
 * start. Without one, no table is left in the folder.
 */
export async function findReplacedDamage(directory: string): Promise<string | undefined> {
  const folder = uncheckedFolder(directory)
  const names = await readdir(folder).catch(() => [])
  const version = names.length === 0 ? undefined : await readVersion(directory)
  if (typeof version !== 'object') return undefined
  for (const name of names) {
    if (version.tables.has(Number.parseInt(name, 10))) continue
    const { damage } = await damageOf(folder, name)
    if (damage !== undefined) return `table ${name} ${damage}`
  }
  await rm(folder, { recursive: true, force: true })
  return undefined
}

/**
 * Checks the tables while the database is in use, until `isOver`: a phrase about the first damage. Those
 * that were replaced come first, since their space is wanted back.
 */
export async function auditTables(
  directory: string,
  isOver: () => boolean = () => false,
): Promise<string | undefined> {
  const folder = uncheckedFolder(directory)
  let memory: Buffer = Buffer.alloc(0)
  for (;;) {
    const names = await readdir(folder).catch(() => [])
    const live = new Set(await readdir(directory).catch(() => []))
    const replaced = names.find((other) => !live.has(other))
    const name = replaced ?? names[0]
    if (name === undefined || isOver()) return undefined
    const startMs = performance.now()
    const read = await damageOf(folder, name, memory)
    if (read.damage !== undefined) return `table ${name} ${read.damage}`
    memory = read.memory
    await unlink(join(folder, name))
    const tookMs = performance.now() - startMs
    if (replaced === undefined) await setTimeout(REST * tookMs, undefined, KEEPS_ALIVE)
  }
}
