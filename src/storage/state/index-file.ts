/**
 * The file of the saved key index. It is outdated once a record that it has as live is discarded.
 */

import { join } from 'node:path'

import { fromPieces, toPieces } from './checked-blocks.ts'
import { INDEX_FILE } from './state-database.ts'
import type { StateDirectory } from './state-directory.ts'

export class IndexFile {
  readonly #directory: StateDirectory
  #discardCount = 0
  /** That count when the file was begun. Undefined if the file is absent or was not loaded. */
  #savedDiscardCount: number | undefined
  #saving: Promise<unknown> | undefined

  constructor(directory: StateDirectory) {
    this.#directory = directory
  }

  onDiscard(): void {
    this.#discardCount++
  }

  /** Runs when the key index has been built, from this file or from the records. */
  onLoaded(isFromFile: boolean): void {
    this.#savedDiscardCount = isFromFile ? this.#discardCount : undefined
  }

  save(blocks: AsyncIterable<Uint8Array>): Promise<void> {
    const discardCount = this.#discardCount
    const saving = this.#directory.files
      .writeAtomically(this.#path, toPieces(blocks))
      .then(() => void (this.#savedDiscardCount = discardCount))
    this.#saving = saving.catch(() => undefined)
    return saving
  }

  read(): AsyncIterable<Uint8Array> {
    return fromPieces(this.#directory.files.readPieces(this.#path))
  }

  remove(): Promise<void> {
    return this.#directory.files.remove(this.#path)
  }

  /** A save in progress may bring the file up to date, so this waits for it first. */
  async removeIfOutdated(): Promise<void> {
    if (this.#isOutdated()) await this.#saving
    if (this.#isOutdated()) await this.remove()
  }

  #isOutdated(): boolean {
    return this.#savedDiscardCount !== this.#discardCount
  }

  get #path(): string {
    return join(this.#directory.live, INDEX_FILE)
  }
}
