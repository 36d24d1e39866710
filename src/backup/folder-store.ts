/** Keeps backup files in a local folder. A file is written as `NAME.part`, synced and renamed. */

import { access, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { reasonOf } from '../base/reason.ts'
import { isNotFound } from '../storage/failure.ts'
import { checkFreeSpace } from '../storage/free-space.ts'
import { syncPath } from '../storage/fsync.ts'
import { makeFolder } from '../storage/make-folder.ts'
import type { BackupStore, FileUser, StoredFile } from './backup-store.ts'

const PART = '.part'
/** A partial file untouched for this long is abandoned: servers drop a stalled reader sooner. */
const ABANDONED_MS = 600_000

export class FolderStore implements BackupStore {
  readonly location: string
  readonly writeIntervalMs = 500
  /** The files of the last listing. A busy day has 170,000, and a stat of each would take seconds. */
  #listed = new Map<string, StoredFile>()

  constructor(path: string) {
    this.location = path
  }

  locationOf(name: string): string {
    return join(this.location, name)
  }

  async list(prefix = ''): Promise<readonly StoredFile[]> {
    const listed = new Map<string, StoredFile>()
    for (const name of await this.#names()) {
      const isWanted = name.startsWith(prefix) && !name.endsWith(PART)
      const file = this.#listed.get(name) ?? (isWanted ? await this.#stat(name) : undefined)
      if (file !== undefined) listed.set(name, file)
    }
    this.#listed = listed
    return [...listed.values()].filter(({ name }) => name.startsWith(prefix))
  }

  read(name: string): Promise<Buffer> {
    return readFile(this.locationOf(name))
  }

  write(name: string, bytes: Uint8Array): Promise<void> {
    return this.withScratch(name, async (path) => {
      await checkFreeSpace(this.location, bytes.length)
      await writeFile(path, bytes, { mode: 0o600, flush: true })
      await this.store(name, path)
    })
  }

  async withScratch<Result>(name: string, use: FileUser<Result>): Promise<Result> {
    await makeFolder(this.location).catch((error: unknown) => {
      throw new Error(`cannot create folder ${this.location}: ${reasonOf(error)}`, { cause: error })
    })
    const path = this.locationOf(name + PART)
    try {
      return await use(path)
    } finally {
      await rm(path, { force: true })
    }
  }

  async store(name: string, scratchPath: string): Promise<void> {
    await rename(scratchPath, this.locationOf(name))
    this.#listed.delete(name)
    await syncPath(this.location)
  }

  async withFile<Result>(name: string, use: FileUser<Result>): Promise<Result> {
    const path = this.locationOf(name)
    await access(path)
    return use(path)
  }

  async remove(name: string): Promise<boolean> {
    await rm(this.locationOf(name), { force: true })
    return true
  }

  async removeAbandoned(isOwn: (name: string) => boolean): Promise<void> {
    for (const name of await this.#names()) {
      if (!name.endsWith(PART) || !isOwn(name.slice(0, -PART.length))) continue
      const found = await stat(this.locationOf(name)).catch(ignoreMissing)
      if (found !== undefined && Date.now() - found.mtimeMs > ABANDONED_MS) await this.remove(name)
    }
  }

  async #stat(name: string): Promise<StoredFile | undefined> {
    const found = await stat(this.locationOf(name)).catch(ignoreMissing)
    return found?.isFile() === true ? { name, bytes: found.size } : undefined
  }

  async #names(): Promise<readonly string[]> {
    return (await readdir(this.location).catch(ignoreMissing))?.toSorted() ?? []
  }
}

/** Another process may prune the folder at any time. */
function ignoreMissing(error: unknown): undefined {
  if (!isNotFound(error)) throw error
  return undefined
}
