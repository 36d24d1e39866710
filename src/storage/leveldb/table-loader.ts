/**
 * Puts all that a new state begins with into its database while nobody has that open: as whole tables,
 * named in LevelDB's manifest. It takes a quarter of the processor time that writing through LevelDB
 * takes.
 *
 *     records ─► table ─► file      (the next table is made while one is written)
 *                    └──► manifest, at the end
 *
 * Nothing is atomic here: it is for a directory that counts only when it is complete.
 *
 * Format: LevelDB 1.20, db/version_edit.cc.
 */

import { appendFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type { BackendRecord } from '../../base/ports.ts'
import { recordPieces, varint } from './level-log.ts'
import { fileName, manifestPath, readVersion, type LiveTable } from './level-manifest.ts'
import { SEQUENCE, TableBuilder } from './table-builder.ts'

/** What LevelDB keeps in level 1, and ten times as much in each after it. */
const LEVEL_BYTES = 10 * 1024 * 1024
const LAST_LEVEL = 6

export class TableLoader {
  readonly #directory: string
  readonly #tables: LiveTable[]
  #nextNumber: number
  #builder: TableBuilder
  /** The one whose table is being written. */
  #other: TableBuilder
  #writing: Promise<void>

  private constructor(directory: string, nextNumber: number) {
    this.#directory = directory
    this.#tables = []
    this.#nextNumber = nextNumber
    this.#builder = new TableBuilder()
    this.#other = new TableBuilder()
    this.#writing = Promise.resolve()
  }

  /** For a database that LevelDB has created, and that has no entry. */
  static async open(directory: string): Promise<TableLoader> {
    const version = await readVersion(directory)
    if (typeof version !== 'object') throw new Error(`the manifest in ${directory} cannot be read`)
    return new TableLoader(directory, version.nextNumber)
  }

  /** In the order of their keys, each of them once. Resolves when there is room for more. */
  async add(records: readonly BackendRecord[]): Promise<void> {
    for (const { key, value } of records) {
      this.#builder.add(key, value)
      if (this.#builder.isFull) await this.#endTable()
    }
  }

  /** LevelDB finds all of it when it opens the database next. */
  async finish(): Promise<void> {
    if (!this.#builder.isEmpty) await this.#endTable()
    await this.#writing
    const path = await manifestPath(this.#directory)
    const { size } = await stat(path)
    await appendFile(path, Buffer.concat(recordPieces(size, [this.#edit()])))
  }

  /** Nothing is written any more when it resolves, whatever has come of it. */
  async settle(): Promise<void> {
    await this.#writing.catch(() => undefined)
  }

  async #endTable(): Promise<void> {
    const builder = this.#builder
    const content = builder.finish()
    const number = this.#nextNumber++
    this.#tables.push({ number, size: content.length, ...builder.bounds })
    await this.#writing
    const path = join(this.#directory, fileName(number, 'ldb'))
    this.#writing = writeFile(path, content, { flush: true })
    // Whoever waits for it next is told.
    this.#writing.catch(() => undefined)
    this.#builder = this.#other
    this.#builder.clear()
    this.#other = builder
  }

  /** The tables lie side by side, so any level but the first takes them: here one that has room. */
  #edit(): Buffer {
    const bytes = this.#tables.reduce((sum, { size }) => sum + size, 0)
    let level = 1
    for (let room = LEVEL_BYTES; room < bytes && level < LAST_LEVEL; room *= 10) level++
    const tables = this.#tables.flatMap(({ number, size, smallest, largest }) => {
      const numbers = [7, level, number, size].map(varint)
      return [...numbers, varint(smallest.length), smallest, varint(largest.length), largest]
    })
    const marks = [3, this.#nextNumber, 4, SEQUENCE].map(varint)
    return Buffer.concat([...marks, ...tables])
  }
}
