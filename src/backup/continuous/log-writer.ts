/**
 * Appends to a chain's log. Each file starts at the position where the last one ended, so a missing
 * file always shows, even if it had no revisions.
 */

import type { SmallFiles } from '../stores/backup-store.ts'
import { logFile, type ChainId, type LogFile } from '../chain/chain-names.ts'
import { LogEncoder, type LeasesEntry, type UsersEntry } from '../chain/log-format.ts'
import type { Position } from '../chain/position.ts'
import type { BackupClock, PackedRevisions, SourceBatch } from '../ports.ts'

export interface LogWriterParts {
  readonly store: SmallFiles
  readonly writeIntervalMs: number
  readonly clock: BackupClock
  /** The pause between two polls of the source, which sets the pace of the log. */
  readonly pollMs: number
  /** Defaults to FILE_BYTES. */
  readonly fileBytes?: number | undefined
  readonly chain: ChainId
  readonly writer: string
  /** Once it aborts, a failed write is not repeated. */
  readonly signal: AbortSignal
  /** Runs after each attempt to write, with undefined for a success. */
  readonly onWrite: (error: unknown) => void
}

/** At this size a file is written at once, and the source waits until it is. */
export const FILE_BYTES = 8 * 1024 * 1024
/** Only smaller files are merged and remembered: otherwise a busy log would be written twice. */
export const SMALL_SHARE = 1 / 8
/** The source reports its progress twice per poll, so this many polls without it are an outage. */
const OUTAGE_POLLS = 3
/** An idle source gets a file after this many polls, which proves that nothing has happened. */
const IDLE_POLLS = 10

export class LogWriter {
  /** Goes into each file; see `LogBody`. */
  usersVersion: string
  /** The `usersVersion` of the last durable file, or of the snapshot before the first. */
  storedUsersVersion: string
  /** Everything up to here is durable. */
  stored: Position
  received: Position
  readonly #parts: LogWriterParts
  /** At least a second, so that a busy event loop does not look like an outage. */
  readonly #paceMs: number
  readonly #fileBytes: number
  /** The start of the file that is being filled. */
  #from: Position
  #encoder = new LogEncoder()
  /** The files that are complete but not yet written, in order. */
  readonly #sealed: { file: LogFile; bytes: Uint8Array; usersVersion: string }[] = []
  #writing: Promise<void> = Promise.resolve()

  constructor(parts: LogWriterParts, from: Position, usersVersion: string) {
    this.#parts = parts
    this.#paceMs = Math.max(parts.pollMs, 1000)
    this.#fileBytes = parts.fileBytes ?? FILE_BYTES
    this.usersVersion = usersVersion
    this.storedUsersVersion = usersVersion
    this.stored = from
    this.received = from
    this.#from = from
  }

  /** Whether anything but idle time is not durable yet. */
  get hasPending(): boolean {
    return this.#encoder.count > 0 || this.#sealed.length > 0
  }

  get isFull(): boolean {
    return this.#encoder.size >= this.#fileBytes
  }

  /**
   * Records contact to the source, with any new revisions, of which it had none at `afterMs`.
   * Resolves when there is room for more.
   */
  async addRevisions(batch: SourceBatch, afterMs: number): Promise<void> {
    const { revisions: whole, packed, stamps } = batch
    const stamped = stamps && { stampRuns: stamps }
    const append = async (last: number, revisions: Uint8Array[][] | PackedRevisions) => {
      const time = this.#entryTime()
      const first = last + 1 - revisions.length
      this.#encoder.add({ type: 'revisions', time, afterMs, first, revisions, ...stamped })
      this.received = { revision: last, timeMs: time }
      if (this.isFull) await this.flush()
    }
    // Even a batch without revisions shows that the source was in contact.
    this.#entryTime()
    if (packed !== undefined) return append(batch.revision, packed)
    const revisions: Uint8Array[][] = []
    let bytes = 0
    for (const one of whole) {
      revisions.push(one.changes.map(({ record }) => record))
      for (const { record } of one.changes) bytes += record.length
      if (one !== whole.at(-1) && this.#encoder.size + bytes < this.#fileBytes) continue
      await append(one.revision, revisions.splice(0))
      if (this.#parts.signal.aborted) return
      bytes = 0
    }
  }

  add(entry: Omit<LeasesEntry, 'time'> | Omit<UsersEntry, 'time'>): void {
    const time = this.#entryTime()
    this.#encoder.add({ ...entry, time })
  }

  /** Writes a file if there is news, or if the source has been idle for long enough. */
  async flushIfDue(): Promise<void> {
    const idleMs = this.received.timeMs - this.#from.timeMs
    if (this.hasPending || idleMs >= IDLE_POLLS * this.#paceMs) await this.flush()
  }

  /** Resolves when everything received is durable, however many attempts that takes. */
  flush(): Promise<void> {
    this.#writing = this.#writing.then(() => {
      this.#seal('revisions')
      return this.#drain()
    })
    return this.#writing
  }

  /** Ends the log with an outage, which shows that the chain was meant to go on. */
  abandon(): void {
    this.#addOutage(Math.max(this.#parts.clock.wallMs(), this.received.timeMs + 1))
  }

  /** Returns the time for a new entry. It never goes back, and no file is without duration. */
  #entryTime(): number {
    const nowMs = this.#parts.clock.wallMs()
    if (nowMs - this.received.timeMs > OUTAGE_POLLS * this.#paceMs) this.#addOutage(nowMs - 1)
    const timeMs = Math.max(nowMs, this.received.timeMs, this.#from.timeMs + 1)
    this.received = { ...this.received, timeMs }
    return timeMs
  }

  #addOutage(untilMs: number): void {
    this.#seal('revisions')
    this.received = { ...this.received, timeMs: untilMs }
    this.#seal('outage')
  }

  #seal(kind: LogFile['kind']): void {
    if (this.received.timeMs === this.#from.timeMs) return
    const { chain, writer } = this.#parts
    const file = logFile({ ...chain, writer, kind, from: this.#from, to: this.received })
    const { usersVersion } = this
    this.#sealed.push({ file, bytes: this.#encoder.finish(file.name, usersVersion), usersVersion })
    this.#from = this.received
    this.#encoder = new LogEncoder()
  }

  async #drain(): Promise<void> {
    const { store, writeIntervalMs, clock, signal, onWrite } = this.#parts
    for (let next = this.#sealed[0]; next !== undefined; next = this.#sealed[0]) {
      try {
        await store.write(next.file.name, next.bytes)
        this.#sealed.shift()
        this.stored = next.file.to
        this.storedUsersVersion = next.usersVersion
        onWrite(undefined)
      } catch (error) {
        onWrite(error)
        if (signal.aborted) return
        await clock.sleep(writeIntervalMs, signal)
      }
    }
  }
}
