/**
 * Tracks the tables of a database that was opened without verifying them. LevelDB ignores checksums
 * when it compacts, so it turns a damaged table into valid ones with changed or missing records.
 * Each table therefore keeps a hard link until it is verified, even if LevelDB replaces it.
 *
 * A damaged table keeps its link. The next start finds it and refuses to run.
 */

import { access, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { isMainThread } from 'node:worker_threads'

import { isNotFound } from '../failure.ts'
import { linkVersion, uncheckedFolder } from './hard-links.ts'
import { damageOf } from './level-files.ts'
import { readVersion } from './level-manifest.ts'

/**
 * After each table the audit sleeps this many times as long as the check took, to leave the CPU to
 * clients.
 */
const SLEEP_FACTOR = 50
/**
 * The sleep must not keep a server alive, but a worker thread would exit during it unless it is
 * ref'd.
 */
const KEEPS_ALIVE = { ref: !isMainThread }

/** Call before opening the database unchecked. Rejects if the file system has no hard links. */
export async function keepUnchecked(directory: string): Promise<void> {
  const folder = uncheckedFolder(directory)
  const version = await readVersion(directory)
  if (typeof version !== 'object') return
  await mkdir(folder, { recursive: true, mode: 0o700 })
  if (!(await linkVersion(directory, folder, version))) throw new Error('a table is missing')
}

/**
 * Call before opening the database. Describes a damaged table that LevelDB has replaced since an
 * earlier start. If there is none, it removes all links.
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
 * Verifies the tables while the database is in use, until `isOver`, and describes the first damage.
 * Replaced tables go first, so that their space is freed.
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
    const read = await checkLink(folder, name, memory)
    if (read.damage !== undefined) return read.damage
    memory = read.memory
    const tookMs = performance.now() - startMs
    if (replaced === undefined) await setTimeout(SLEEP_FACTOR * tookMs, undefined, KEEPS_ALIVE)
  }
}

/**
 * Verifies and frees the replaced tables now, beside a running audit. Describes the first damage.
 */
export async function checkReplaced(directory: string): Promise<string | undefined> {
  const folder = uncheckedFolder(directory)
  const live = new Set(await readdir(directory))
  let memory: Buffer = Buffer.alloc(0)
  for (const name of await readdir(folder).catch(() => [])) {
    if (live.has(name)) continue
    const read = await checkLink(folder, name, memory)
    if (read.damage !== undefined) return read.damage
    memory = read.memory
  }
  return undefined
}

/** Removes the link of a sound table. One that has vanished was verified by the other checker. */
async function checkLink(
  folder: string,
  name: string,
  memory: Buffer,
): ReturnType<typeof damageOf> {
  const path = join(folder, name)
  try {
    const read = await damageOf(folder, name, memory)
    await (read.damage === undefined ? rm(path) : access(path))
    return { ...read, damage: read.damage && `table ${name} ${read.damage}` }
  } catch (error) {
    if (!isNotFound(error)) throw error
    return { damage: undefined, memory }
  }
}
