/**
 * Finds files that somebody has deleted under a running member, as a job that cleans up `*.log`
 * does. The member may never touch such a file again, but its next start would refuse the
 * directory.
 */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { fileName, readVersion } from './leveldb/level-manifest.ts'
import { unlessAbsent } from './paths.ts'
import type { StorePaths } from './stores.ts'

/** The databases inside the folders of the log and of the state. */
const INNER_DATABASE = /^(?:segment-\d+|checkpoint)$/

interface Listing {
  readonly names: readonly string[]
  readonly missing: readonly string[]
}

export class LostFiles {
  readonly #roots: readonly string[]
  /** The result of the previous search, by folder. */
  #listings = new Map<string, Listing>()

  constructor({ log, state }: StorePaths) {
    this.#roots = [log, state]
  }

  /**
   * Returns the paths that were missing in this search and in the previous one. A single search
   * could catch LevelDB between a change of its manifest and of its files. Rejects if a folder or
   * a manifest cannot be read.
   */
  async search(): Promise<string[]> {
    const listings = new Map<string, Listing>()
    const folders = [...this.#roots]
    for (const folder of folders) {
      const listing = await this.#list(folder)
      listings.set(folder, listing)
      const inner = listing.names.filter((name) => INNER_DATABASE.test(name))
      folders.push(...inner.map((name) => join(folder, name)))
    }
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
