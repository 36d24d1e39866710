/**
 * Keeps TLS files up to date. As in etcd, they are checked on every connection, but they are read
 * only when they have changed. A renewed certificate needs no restart, and a broken one leaves the
 * previous one in use.
 */

import { readFileSync, statSync } from 'node:fs'
import type { SecureContext } from 'node:tls'
import type { Logger } from '../base/ports.ts'
import { readTlsFiles, type FileSetting, type TlsFiles, type TlsMaterial } from './tls-files.ts'
import type { TlsSettings } from './tls-settings.ts'

export type OpenedFiles =
  | { readonly ok: true; readonly files: RenewedFiles }
  /** One sentence. */
  | { readonly ok: false; readonly message: string }

export type RenewalLogger = Pick<Logger, 'info' | 'warn'>

const SETTINGS: readonly FileSetting[] = ['certFile', 'keyFile', 'trustedCaFile', 'crlFile']
const PIPE = 'pipe'
/** A cluster has far fewer members, so only strangers can fill the list of choices. */
const MAX_CHOICES = 1024

interface Loaded {
  readonly material: TlsMaterial
  /** Builds the material again from the same bytes, since a pipe cannot be read twice. */
  readonly rebuild: () => TlsFiles
}

export class RenewedFiles {
  readonly #settings: TlsSettings
  readonly #logger: RenewalLogger
  /** The position of the context to use with a member, if it is not the first. */
  readonly #choices = new Map<string, number>()
  #loaded: Loaded
  /** The version of the files that were read last. */
  #version: string

  private constructor(
    settings: TlsSettings,
    logger: RenewalLogger,
    loaded: Loaded,
    version: string,
  ) {
    this.#settings = settings
    this.#logger = logger
    this.#loaded = loaded
    this.#version = version
  }

  static open(settings: TlsSettings, logger: RenewalLogger): OpenedFiles {
    const version = versionOf(settings)
    const read = load(settings)
    if (!read.ok) return read
    return { ok: true, files: new RenewedFiles(settings, logger, read, version) }
  }

  current(): TlsMaterial {
    this.#followFiles()
    const { material, rebuild } = this.#loaded
    const nowMs = Date.now()
    if (material.period.fromMs <= nowMs && nowMs < material.period.toMs) return material
    const rebuilt = rebuild()
    if (rebuilt.ok) this.#loaded = { material: rebuilt, rebuild }
    return this.#loaded.material
  }

  /**
   * Returns the context for a handshake with a member, and a function to call if it has taken the
   * wrong one of several CAs with one name. Members redial, and the next handshake takes another.
   */
  choose(member: string): { readonly context: SecureContext; readonly tryAnother: () => void } {
    const { contexts } = this.current()
    const choice = (this.#choices.get(member) ?? 0) % contexts.length
    const tryAnother = (): void => {
      if (this.#choices.size >= MAX_CHOICES) this.#choices.clear()
      this.#choices.set(member, choice + 1)
    }
    return { context: contexts[choice] ?? contexts[0], tryAnother }
  }

  #followFiles(): void {
    const version = versionOf(this.#settings)
    if (version === this.#version) return
    this.#version = version
    const read = load(this.#settings)
    if (read.ok) {
      this.#loaded = read
      this.#logger.info('the TLS certificate was renewed', {
        files: SETTINGS.map((name) => this.#settings[name]).filter((path) => path !== ''),
      })
    } else {
      this.#logger.warn('keeping the previous TLS certificate', {
        reason: read.message,
      })
    }
  }
}

function load(
  settings: TlsSettings,
): ({ readonly ok: true } & Loaded) | (TlsFiles & { ok: false }) {
  const files = new Map<string, Buffer>()
  const readOnce = (path: string): Buffer => {
    const bytes = files.get(path) ?? readFileSync(path)
    files.set(path, bytes)
    return bytes
  }
  const rebuild = (): TlsFiles => readTlsFiles(settings, readOnce)
  const material = rebuild()
  return material.ok ? { ok: true, material, rebuild } : material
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
