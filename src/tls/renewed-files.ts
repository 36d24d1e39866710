/**
 * Keeps TLS files up to date. As in etcd, they are checked on every connection, but they are read
 * only when they have changed. A renewed certificate needs no restart, and a broken one leaves the
 * previous one in use.
 */

import { readFileSync, statSync } from 'node:fs'
import type { Logger } from '../base/ports.ts'
import { readTlsFiles, type FileSetting, type TlsMaterial } from './tls-files.ts'
import type { TlsSettings } from './tls-settings.ts'

export type OpenedFiles =
  | { readonly ok: true; readonly files: RenewedFiles }
  /** One sentence. */
  | { readonly ok: false; readonly message: string }

export type RenewalLogger = Pick<Logger, 'info' | 'warn'>

const SETTINGS: readonly FileSetting[] = ['certFile', 'keyFile', 'trustedCaFile', 'crlFile']
const PIPE = 'pipe'

export class RenewedFiles {
  readonly #settings: TlsSettings
  readonly #logger: RenewalLogger
  #material: TlsMaterial
  /** The version of the files that were read last. */
  #version: string

  private constructor(
    settings: TlsSettings,
    logger: RenewalLogger,
    material: TlsMaterial,
    version: string,
  ) {
    this.#settings = settings
    this.#logger = logger
    this.#material = material
    this.#version = version
  }

  static open(settings: TlsSettings, logger: RenewalLogger): OpenedFiles {
    const version = versionOf(settings)
    const read = readTlsFiles(settings, readFileSync)
    if (!read.ok) return read
    return { ok: true, files: new RenewedFiles(settings, logger, read, version) }
  }

  current(): TlsMaterial {
    const version = versionOf(this.#settings)
    if (version === this.#version) return this.#material
    this.#version = version
    const read = readTlsFiles(this.#settings, readFileSync)
    if (read.ok) {
      this.#material = read
      this.#logger.info('the TLS certificate was renewed', {
        files: SETTINGS.map((name) => this.#settings[name]).filter((path) => path !== ''),
      })
    } else {
      this.#logger.warn('keeping the previous TLS certificate', {
        reason: read.message,
      })
    }
    return this.#material
  }
}

/** Returns a string that changes whenever one of the files does. */
function versionOf(settings: TlsSettings): string {
  const versions = SETTINGS.map((name) => fileVersion(settings[name]))
  // A pipe, as in --key <(vault read …), can be read only once, and a second read may block.
  return versions.includes(PIPE) ? PIPE : versions.join()
}

function fileVersion(path: string): string {
  if (path === '') return ''
  try {
    // Use ctime, not mtime: a copy may preserve mtime, and a chmod may make a file readable.
    const stats = statSync(path)
    return stats.isFile() || stats.isDirectory()
      ? `${stats.ino}:${stats.size}:${stats.ctimeMs}`
      : PIPE
  } catch {
    return 'unknown' // reading the file reports the error
  }
}
