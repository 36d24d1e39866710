/**
 * The full files of a log. They are beside it, and their names have the time at which they were full, as
 * etcd gives them:
 *
 *     n1.log   n1-2026-05-07T00-52-07.344.log   n1-2026-05-06T09-11-20.081.log.gz
 */

import { createReadStream, createWriteStream, existsSync, renameSync, statSync } from 'node:fs'
import { readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, extname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { LogRotation } from '../../config/log-rotation.ts'

const TIME = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/
const COMPRESSED = '.gz'
/** While it is written: a process that ends leaves the whole file beside it. */
const COMPRESSING = '.gz.part'
const DAY_MS = 24 * 60 * 60 * 1000

export class FullLogs {
  #path: string
  readonly #rotation: LogRotation
  #bytes: number
  #tidying: Promise<void>

  /** Tidies up what was there before. */
  constructor(path: string, rotation: LogRotation) {
    this.#path = path
    this.#rotation = rotation
    this.#bytes = sizeOf(path)
    this.#tidying = Promise.resolve()
    this.#startTidying()
  }

  /** Before a line is written: true when the log was full, and its name is free for a new one. */
  makeRoom(line: string): boolean {
    const bytes = Buffer.byteLength(line)
    this.#bytes += bytes
    if (this.#bytes <= this.#rotation.maxBytes || this.#bytes === bytes) return false
    this.#bytes = bytes
    try {
      renameSync(this.#path, this.#freeName())
    } catch {
      // It grows on, and the next attempt comes when it has as much again.
      return !existsSync(this.#path)
    }
    this.#startTidying()
    return true
  }

  /** The log was opened anew: somebody else may have renamed it, or led its name elsewhere. */
  onReopened(path: string): void {
    this.#path = path
    this.#bytes = sizeOf(this.#path)
  }

  /** Resolves when the last full file is compressed, and those that are too many are gone. */
  tidied(): Promise<void> {
    return this.#tidying
  }

  #startTidying(): void {
    // What fails here is tried again with the next full file.
    this.#tidying = this.#tidying.then(() => this.#tidy()).catch(() => undefined)
  }

  #freeName(): string {
    const [stem, extension] = this.#parts
    for (let ms = Date.now(); ; ms++) {
      const name = join(dirname(this.#path), `${stem}${this.#timeText(ms)}${extension}`)
      if (!existsSync(name) && !existsSync(name + COMPRESSED)) return name
    }
  }

  get #parts(): readonly [stem: string, extension: string] {
    const extension = extname(this.#path)
    return [`${basename(this.#path, extension)}-`, extension]
  }

  #timeText(ms: number): string {
    const offsetMs = this.#rotation.usesLocalTime ? new Date(ms).getTimezoneOffset() * 60_000 : 0
    return new Date(ms - offsetMs).toISOString().slice(0, -1).replaceAll(':', '-')
  }

  async #tidy(): Promise<void> {
    const { maxAge, maxBackups, isCompressed } = this.#rotation
    const folder = dirname(this.#path)
    const newestFirst = (await readdir(folder))
      .flatMap((name) => this.#fullLog(name))
      .toSorted((a, b) => (a.time < b.time ? 1 : -1))
    const oldest = maxAge === 0 ? '' : this.#timeText(Date.now() - maxAge * DAY_MS)
    for (const [i, { name, time }] of newestFirst.entries()) {
      const path = join(folder, name)
      if ((maxBackups > 0 && i >= maxBackups) || time < oldest) await remove(path)
      else if (isCompressed && !name.endsWith(COMPRESSED)) await compress(path)
    }
  }

  /** Nothing for a file that is something else. */
  #fullLog(name: string): readonly { readonly name: string; readonly time: string }[] {
    const [stem, extension] = this.#parts
    const end = [extension, extension + COMPRESSED].find((known) => name.endsWith(known))
    if (end === undefined || !name.startsWith(stem)) return []
    const time = name.slice(stem.length, name.length - end.length)
    return TIME.test(time) ? [{ name, time }] : []
  }
}

async function remove(path: string): Promise<void> {
  await rm(path + COMPRESSING, { force: true })
  await rm(path, { force: true })
}

async function compress(path: string): Promise<void> {
  const part = path + COMPRESSING
  await pipeline(createReadStream(path), createGzip(), createWriteStream(part, { mode: 0o600 }))
  await rename(part, path + COMPRESSED)
  await rm(path)
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}
