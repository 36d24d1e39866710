/**
 * Finds files that somebody has deleted under a running member, as a job that cleans up `*.log`
 * does. The member may never touch such a file again, but its next start would refuse the
 * directory.
 */

import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileName, readVersion } from './leveldb/level-manifest.ts'
import { LOG_PAIRING, MEMBER_PAIRING } from './log/log-pairing.ts'
import { LOG } from './log/log-place.ts'
import { FORMAT_FILE } from './member-folder.ts'
import { statOf, unlessAbsent } from './paths.ts'
import type { RaftLogStore } from './ports.ts'
import { CHECKPOINT } from './state/state-database.ts'
import type { StorePaths } from './stores.ts'

interface Listing {
  readonly names: readonly string[]
  readonly missing: readonly string[]
}

export class LostFiles {
  /** The files outside the databases that a start needs. */
  readonly #files: readonly string[]
  readonly #databases: () => readonly string[]
  /** The result of the previous search, by the path of a file or a database. */
  #listings = new Map<string, Listing>()

  constructor({ log, state }: StorePaths, store: Pick<RaftLogStore, 'segmentFolders'>) {
    const member = dirname(state)
    const link = join(member, LOG)
    const linkFiles = [link, join(member, MEMBER_PAIRING), join(log, LOG_PAIRING)]
    this.#files = [join(member, FORMAT_FILE), ...(log === link ? [] : linkFiles)]
    this.#databases = () => [log, ...store.segmentFolders, state, join(state, CHECKPOINT)]
  }

  /**
   * Returns the paths that were missing in this search and in the previous one. A single search
   * could catch LevelDB between a change of its manifest and of its files. Rejects if a folder or
   * a manifest cannot be read.
   */
  async search(): Promise<string[]> {
    const listings = new Map<string, Listing>()
    for (const folder of this.#databases()) listings.set(folder, await this.#list(folder))
    for (const file of this.#files)
      listings.set(file, { names: [], missing: (await statOf(file)) ? [] : [file] })
    const earlier = new Set([...this.#listings.values()].flatMap(({ missing }) => missing))
    this.#listings = listings
    return [...listings.values()].flatMap(({ missing }) =>
      missing.filter((one) => earlier.has(one)),
    )
  }

  /** A last search, which is repeated at once if it misses a file for the first time. */
  async confirm(): Promise<string[]> {
    const lost = await this.search()
    const isSuspect = [...this.#listings.values()].some(({ missing }) => missing.length > 0)
    return lost.length === 0 && isSuspect ? this.search() : lost
  }

  async #list(folder: string): Promise<Listing> {
    const names = await readdir(folder).catch(unlessAbsent)
    if (names === undefined) return { names: [], missing: [folder] }
    const present = new Set(names)
    const earlier = this.#listings.get(folder)
    // A large manifest takes time to read, and nothing is lost while no file has gone.
    if (earlier?.missing.length === 0 && earlier.names.every((name) => present.has(name)))
      return { names, missing: [] }
    const missing = (await neededIn(folder, present)).filter((name) => !present.has(name))
    return { names, missing: missing.map((name) => join(folder, name)) }
  }
}

async function neededIn(folder: string, present: ReadonlySet<string>): Promise<string[]> {
  if (![...present].some((name) => name.startsWith('MANIFEST-'))) return ['MANIFEST']
  if (!present.has('CURRENT')) return ['CURRENT']
  const version = await readVersion(folder)
  // A read can fail for lack of file descriptors, or meet a half-written record.
  if (typeof version !== 'object') throw new Error(`cannot read the manifest in ${folder}`)
  const tables = [...version.tables.keys()].map((number) => fileName(number, 'ldb'))
  return version.logNumber === 0 ? tables : [fileName(version.logNumber, 'log'), ...tables]
}
