/**
 * Second names for the files of an open LevelDB. LevelDB deletes the files that a compaction has
 * replaced in one go, and nobody reads or writes meanwhile: 3 ms for each 8 MiB (ext4), tens of
 * them in a row. A file that has a second name is not freed by that. This class takes the second
 * name away afterwards, on a thread of the pool.
 *
 *     state/000012.ldb ────────┐
 *     state/links/000012.ldb ──┴── the file
 *
 * A file without a second name is deleted as before, so the first failure (a file system without
 * links) ends it. The space of a deleted file comes back with its second name: after one look, or
 * when the database is opened or closed.
 */

import { link, mkdir, readdir, rm, rmdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'

import { reasonOf } from '../../base/reason.ts'

const LINKS_NAME = 'links'
/** A folder among the second names, with others that are not removed with them (unchecked-tables.ts). */
const UNCHECKED_NAME = 'unchecked'
/** Between two looks at the directory. Files live longer than that, but for few. */
const LOOK_MS = 100
/** When nothing has changed for long. Then nobody looks before the database is written to. */
const QUIET_LOOK_MS = 1600

/**
 * Before a database is opened: what a killed process left may hold the very space that this needs,
 * and what it names may be another file by now.
 */
export async function removeLinks(directory: string): Promise<void> {
  const links = join(directory, LINKS_NAME)
  const names = await readdir(links).catch(() => [])
  for (const name of names.filter((name) => name !== UNCHECKED_NAME)) {
    await rm(join(links, name), { recursive: true, force: true }).catch(() => undefined)
  }
  await rmdir(links).catch(() => undefined)
}

export function uncheckedFolder(directory: string): string {
  return join(directory, LINKS_NAME, UNCHECKED_NAME)
}

export class TableLinks {
  readonly #directory: string
  readonly #links: string
  /** Files with a second name. */
  readonly #linked: Set<string>
  #looking: Promise<void>
  #lookMs: number
  #timer: NodeJS.Timeout | undefined
  /** Since the last look began. */
  #isWritten: boolean
  /** No look is to come. */
  #isAtRest: boolean
  #isClosed: boolean

  private constructor(directory: string) {
    this.#directory = directory
    this.#links = join(directory, LINKS_NAME)
    this.#linked = new Set()
    this.#looking = Promise.resolve()
    this.#lookMs = LOOK_MS
    this.#timer = undefined
    this.#isWritten = false
    this.#isAtRest = false
    this.#isClosed = false
  }

  /** For a database that is open, and had no links before. Never fails. */
  static async open(directory: string): Promise<TableLinks> {
    const links = new TableLinks(directory)
    try {
      await mkdir(links.#links, { recursive: true, mode: 0o700 })
      links.#lookSoon()
    } catch {
      links.#isClosed = true
    }
    return links
  }

  /** The database is written to: sooner or later its files change. */
  onWrite(): void {
    this.#isWritten = true
    if (this.#isAtRest) this.#lookSoon()
  }

  /** Before the database is closed: from now on every file has one name. */
  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    await this.#looking
    await removeLinks(this.#directory)
  }

  /** As a resource of the database. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #lookSoon(): void {
    if (this.#isClosed) return
    this.#isAtRest = false
    this.#timer = setTimeout(() => {
      this.#looking = this.#look()
        .then((isQuiet) => {
          if (isQuiet && !this.#isWritten) this.#isAtRest = true
          else this.#lookSoon()
        })
        .catch(() => this.#giveUp())
    }, this.#lookMs).unref()
  }

  /** What is linked would keep its space when LevelDB deletes it. */
  #giveUp(): Promise<void> {
    this.#isClosed = true
    return removeLinks(this.#directory)
  }

  /** Resolves to whether nothing has changed for long. */
  async #look(): Promise<boolean> {
    this.#isWritten = false
    const names = await readdir(this.#directory)
    const files = new Set(names.filter((name) => /^\d+\.(ldb|log)$/.test(name)))
    const added = [...files].filter((name) => !this.#linked.has(name))
    const gone = [...this.#linked].filter((name) => !files.has(name))
    const isSame = added.length + gone.length === 0
    const isQuiet = isSame && this.#lookMs === QUIET_LOOK_MS
    this.#lookMs = isSame ? Math.min(this.#lookMs * 2, QUIET_LOOK_MS) : LOOK_MS
    for (const name of added) await this.#link(name)
    for (const name of gone) await this.#unlink(name)
    return isQuiet
  }

  async #link(name: string): Promise<void> {
    if (this.#isClosed) return
    await link(join(this.#directory, name), join(this.#links, name)).catch(unlessGone)
    this.#linked.add(name)
  }

  async #unlink(name: string): Promise<void> {
    if (this.#isClosed) return
    await unlink(join(this.#links, name)).catch(unlessGone)
    this.#linked.delete(name)
  }
}

/** The file, or its second name, has gone by itself. */
function unlessGone(error: unknown): void {
  if (!/ENOENT/.test(reasonOf(error))) throw error
}
