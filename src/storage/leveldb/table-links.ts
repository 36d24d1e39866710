/**
 * Keeps hard links to the files of an open LevelDB. After a compaction LevelDB deletes dozens of
 * files in a row and blocks all reads and writes while it does, for 3 ms per 8 MiB on ext4.
 * Deleting a file that has another link frees nothing and is fast. This class removes the link
 * later, on the thread pool.
 *
 * The links are only an optimization, so the first failure (such as a file system without hard
 * links) turns them off. A deleted file's space is freed at the next poll, or when the database is
 * opened or closed.
 */

import { mkdir, readdir } from 'node:fs/promises'

import { linkFile, linksFolder, removeLinks, unlinkFile } from './hard-links.ts'

/** The interval between polls of the directory. Nearly all files live longer than this. */
const POLL_MS = 100
/** If nothing changes for this long, polling stops until the next write. */
const QUIET_POLL_MS = 1600
/** A poll lists the folder, so a large one is polled less often, unless tables are being merged. */
const POLL_MS_PER_FILE = 1

export class TableLinks {
  readonly #directory: string
  readonly #links: string
  /** The files that have a link. */
  readonly #linked: Set<string>
  #polling: Promise<void>
  #pollMs: number
  #timer: NodeJS.Timeout | undefined
  /** Whether there was a write since the last poll started. */
  #isWritten: boolean
  /** Whether polling has stopped until the next write. */
  #isPaused: boolean
  #isClosed: boolean

  private constructor(directory: string) {
    this.#directory = directory
    this.#links = linksFolder(directory)
    this.#linked = new Set()
    this.#polling = Promise.resolve()
    this.#pollMs = POLL_MS
    this.#timer = undefined
    this.#isWritten = false
    this.#isPaused = false
    this.#isClosed = false
  }

  /** The database must be open and have no links yet. Never rejects. */
  static async open(directory: string): Promise<TableLinks> {
    const links = new TableLinks(directory)
    try {
      await mkdir(links.#links, { recursive: true, mode: 0o700 })
      links.#schedulePoll()
    } catch {
      links.#isClosed = true
    }
    return links
  }

  /** Resumes polling, since a write eventually changes the files. */
  onWrite(): void {
    this.#isWritten = true
    if (this.#isPaused) this.#schedulePoll()
  }

  /** Frees the space of deleted files now, and polls often for a while. Never rejects. */
  refresh(): Promise<void> {
    this.#pollMs = POLL_MS
    return this.#pollNext()
  }

  /** Removes all links. Runs before the database is closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    await this.#polling
    await removeLinks(this.#directory)
  }

  /** Lets the database close this as an attached resource. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #schedulePoll(): void {
    if (this.#isClosed) return
    this.#isPaused = false
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => void this.#pollNext(), this.#pollMs).unref()
  }

  /** Polls after any poll in progress. */
  #pollNext(): Promise<void> {
    this.#polling = this.#polling
      .then(async () => {
        if (this.#isClosed) return
        const isQuiet = await this.#poll()
        if (isQuiet && !this.#isWritten) this.#isPaused = true
        else this.#schedulePoll()
      })
      .catch(() => this.#giveUp())
    return this.#polling
  }

  /** Removes the links, which would otherwise keep deleted files' space forever. */
  #giveUp(): Promise<void> {
    this.#isClosed = true
    return removeLinks(this.#directory, true)
  }

  /** Updates the links. Returns true if nothing has changed for a long time. */
  async #poll(): Promise<boolean> {
    this.#isWritten = false
    const names = await readdir(this.#directory)
    const files = new Set(names.filter((name) => /^\d+\.(ldb|log)$/.test(name)))
    const added = [...files].filter((name) => !this.#linked.has(name))
    const gone = [...this.#linked].filter((name) => !files.has(name))
    const isSame = added.length + gone.length === 0
    const isQuiet = isSame && this.#pollMs >= QUIET_POLL_MS
    const isMerging = gone.some((name) => name.endsWith('.ldb'))
    const longestMs = Math.max(isSame ? QUIET_POLL_MS : POLL_MS, POLL_MS_PER_FILE * files.size)
    this.#pollMs = isMerging ? POLL_MS : Math.min(this.#pollMs * 2, longestMs)
    for (const name of added) await this.#link(name)
    for (const name of gone) await this.#unlink(name)
    return isQuiet
  }

  async #link(name: string): Promise<void> {
    if (this.#isClosed) return
    await linkFile(this.#directory, this.#links, name)
    this.#linked.add(name)
  }

  async #unlink(name: string): Promise<void> {
    if (this.#isClosed) return
    await unlinkFile(this.#links, name)
    this.#linked.delete(name)
  }
}
