/**
 * Appends to a chain's log. Each file starts at the position where the last one ended, so a missing
 * file always shows, even if it had no revisions.
 */

import type { SmallFiles } from '../backup-store.ts'
import { logFile, type ChainId, type LogFile } from '../chain/chain-names.ts'
import {
  encodeLog,
  logStamp,
  type LeasesEntry,
  type LogEntry,
  type LogStamp,
  type PackedEntry,
  type UsersEntry,
} from '../chain/log-format.ts'
import type { Position } from '../chain/position.ts'
import type { BackupClock, PackedRevisions, StampedRevision } from '../ports.ts'

export interface LogWriterParts {
  readonly store: SmallFiles
  readonly writeIntervalMs: number
  readonly clock: BackupClock
  /** The pause between two polls of the source, which sets the pace of the log. */
  readonly pollMs: number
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
export const SMALL_BYTES = FILE_BYTES / 8
/** The memory that a record takes in addition to its bytes. */
const RECORD_OVERHEAD_BYTES = 100
/** The source reports its progress twice per poll, so this many polls without it are a silence. */
const SILENCE_POLLS = 3
/** An idle source gets a file after this many polls, which proves that nothing has happened. */
const IDLE_POLLS = 10

export class LogWriter {
  /** Goes into each file; see `LogBody`. */
  usersVersion: string
  /** Everything up to here is durable. */
  stored: Position
  received: Position
  readonly #parts: LogWriterParts
  /** At least a second, so that a busy event loop does not look like a silence. */
  readonly #paceMs: number
  /** The start of the file that is being filled. */
  #from: Position
  #entries: (LogEntry | PackedEntry)[] = []
  #bytes = 0
  readonly #sealed: { readonly file: LogFile; readonly bytes: Uint8Array }[] = []
  #writing: Promise<void> = Promise.resolve()

  constructor(parts: LogWriterParts, from: Position, usersVersion: string) {
    this.#parts = parts
    this.#paceMs = Math.max(parts.pollMs, 1000)
    this.usersVersion = usersVersion
    this.stored = this.received = this.#from = from
  }

  /** Whether anything but idle time is not durable yet. */
  get hasPending(): boolean {
    return this.#entries.length > 0 || this.#sealed.length > 0
  }

  get isFull(): boolean {
    return this.#bytes >= FILE_BYTES
  }

  /** Records contact to the source, with any new revisions. Resolves when there is room for more. */
  async addRevisions(received: readonly StampedRevision[]): Promise<void> {
    let time = this.#entryTime()
    let revisions: Uint8Array[][] | undefined
    let stamps: (LogStamp | null)[] = []
    const hasStamps = received.some(({ stamp }) => stamp !== undefined)
    for (const { revision: first, changes, stamp } of received) {
      if (revisions === undefined || this.#entries.length === 0) {
        time = this.#entryTime()
        revisions = []
        stamps = []
        this.#entries.push({
          type: 'revisions',
          time,
          first,
          revisions,
          ...(hasStamps && { stamps }),
        })
      }
      revisions.push(changes.map(({ record }) => record))
      stamps.push(logStamp(stamp))
      for (const { record } of changes) this.#bytes += record.length + RECORD_OVERHEAD_BYTES
      this.received = { revision: first, timeMs: time }
      if (!this.isFull) continue
      revisions = undefined
      await this.flush()
      if (this.#parts.signal.aborted) return
    }
  }

  /** `addRevisions` must follow, which waits for room. */
  addPacked(packed: PackedRevisions): void {
    const time = this.#entryTime()
    this.#entries.push({ ...packed, type: 'packed', time })
    this.#bytes += packed.bytes.length
    this.received = { revision: packed.first + packed.count - 1, timeMs: time }
  }

  add(entry: Omit<LeasesEntry, 'time'> | Omit<UsersEntry, 'time'>): void {
    const time = this.#entryTime()
    this.#entries.push({ ...entry, time })
    this.#bytes += RECORD_OVERHEAD_BYTES * (entry.type === 'leases' ? 1 + entry.granted.length : 1)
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

  /** Ends the log with a silence, which shows that the chain was meant to go on. */
  abandon(): void {
    this.#addSilence(Math.max(this.#parts.clock.wallMs(), this.received.timeMs + 1))
  }

  /** Returns the time for a new entry. It never goes back, and no file is without duration. */
  #entryTime(): number {
    const nowMs = this.#parts.clock.wallMs()
    if (nowMs - this.received.timeMs > SILENCE_POLLS * this.#paceMs) this.#addSilence(nowMs - 1)
    const timeMs = Math.max(nowMs, this.received.timeMs, this.#from.timeMs + 1)
    this.received = { ...this.received, timeMs }
    return timeMs
  }

  #addSilence(untilMs: number): void {
    this.#seal('revisions')
    this.received = { ...this.received, timeMs: untilMs }
    this.#seal('silence')
  }

  #seal(kind: LogFile['kind']): void {
    if (this.received.timeMs === this.#from.timeMs) return
    const { chain, writer } = this.#parts
    const file = logFile({ ...chain, writer, kind, from: this.#from, to: this.received })
    const body = { name: file.name, usersVersion: this.usersVersion, entries: this.#entries }
    this.#sealed.push({ file, bytes: encodeLog(body) })
    this.#from = this.received
    this.#entries = []
    this.#bytes = 0
  }

  async #drain(): Promise<void> {
    const { store, writeIntervalMs, clock, signal, onWrite } = this.#parts
    for (let next = this.#sealed[0]; next !== undefined; next = this.#sealed[0]) {
      try {
        await store.write(next.file.name, next.bytes)
        this.#sealed.shift()
        this.stored = next.file.to
        onWrite(undefined)
      } catch (error) {
        onWrite(error)
        if (signal.aborted) return
        await clock.sleep(writeIntervalMs, signal)
      }
    }
  }
}
