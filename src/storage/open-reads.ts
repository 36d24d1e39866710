/**
 * Tracks the open and starting reads of a state store, and lets the reclaimer wait until there are
 * none.
 *
 * No record is deleted while a read holds a snapshot of LevelDB, which then keeps both a record
 * and its deletion. If they end up in two tables of one level, it may move only the deletion
 * down, and the record reappears, permanently if the deletion is then dropped (google/leveldb issue
 * 320, fixed after the version in Node's package).
 *
 *     scan ──────────┐ delete ┌─ scan ───────────
 *         scan ──────┤ delete │
 *              scan waits ────┴─ scan ─────
 *
 * Back-to-back or overlapping reads would starve the reclaimer. So new reads wait while a deletion
 * is waiting, and briefly afterwards. A slow network can keep an export open indefinitely, so an
 * export is detached from the database as soon as possible, and then blocks nothing. If that fails,
 * new reads do not wait while it is open.
 */

/** A read in progress, as the store sees it. */
export interface OpenRead {
  /** Aborts the read. An unfinished reader gets an error, not the end of the records. */
  end(): Promise<void>
}

/** The store being read. */
export interface ViewHost {
  /** Returns the record's value. Throws if it is damaged. */
  decode(storedKey: Uint8Array, stored: Uint8Array): Uint8Array
  /** Returns the error to throw after a failed read. */
  onReadError(error: unknown): Error
  onEnded(read: OpenRead): void
}

/** A scan must finish before the state is replaced. An export is aborted by the replacement. */
export type ReadKind = 'scan' | 'export' | 'detached'

/** The time that a waiting deletion gets before the next read begins. */
const GAP_MS = 50
/** The longest that a read is delayed. */
const READ_WAIT_MS = 500

export class OpenReads<R> {
  readonly #open: Map<R, ReadKind>
  /** Reads that are waiting for earlier writes to reach the database. */
  #startingCount: number
  /** The open reads that may keep a replaced table on disk. */
  readonly #outdated = new Set<R>()
  /** The starting reads may do so too. */
  #areStartsOutdated = false
  readonly #deleters: Waiters
  readonly #readers: Waiters
  /** Runs during the gap in which deletions have priority. */
  #gap: NodeJS.Timeout | undefined

  constructor() {
    this.#open = new Map()
    this.#startingCount = 0
    this.#deleters = new Waiters()
    this.#readers = new Waiters()
    this.#gap = undefined
  }

  /** Detached exports do not count. */
  get isEmpty(): boolean {
    if (this.#startingCount > 0) return false
    for (const kind of this.#open.values()) if (kind !== 'detached') return false
    return true
  }

  has(kind: ReadKind): boolean {
    return [...this.#open.values()].includes(kind)
  }

  get all(): readonly R[] {
    return [...this.#open.keys()]
  }

  /**
   * Blocks deletions from the moment `ready` is called. Once that resolves, `open` adds the read.
   */
  async begin<T>(ready: () => Promise<void>, open: () => T): Promise<T> {
    const yieldsToDeleter = this.#deleters.any && !this.has('export')
    if (yieldsToDeleter || this.#gap !== undefined) await this.#readers.wait(READ_WAIT_MS)
    this.#startingCount++
    try {
      await ready()
      return open()
    } finally {
      if (--this.#startingCount === 0) this.#areStartsOutdated = false
      this.#wakeWaiters()
    }
  }

  add(read: R, kind: ReadKind): void {
    this.#open.set(read, kind)
    if (this.#areStartsOutdated) this.#outdated.add(read)
  }

  /** Call this after a rewrite that dropped records. */
  markOutdated(): void {
    for (const read of this.#open.keys()) this.#outdated.add(read)
    this.#areStartsOutdated = this.#startingCount > 0
  }

  get hasOutdated(): boolean {
    return this.#outdated.size > 0 || this.#areStartsOutdated
  }

  detach(read: R): void {
    if (this.#open.has(read)) this.#open.set(read, 'detached')
    this.#wakeWaiters()
  }

  delete(read: R): void {
    this.#open.delete(read)
    this.#outdated.delete(read)
    this.#wakeWaiters()
  }

  /** Resolves in the event-loop turn in which the last read ends, or after `withinMs`. */
  ended(withinMs: number): Promise<void> {
    return this.isEmpty ? Promise.resolve() : this.#deleters.wait(withinMs)
  }

  #wakeWaiters(): void {
    if (!this.isEmpty) return
    if (this.#deleters.any) {
      this.#deleters.wake()
      this.#gap ??= setTimeout(() => {
        this.#gap = undefined
        this.#readers.wake()
      }, GAP_MS)
    } else if (this.#gap === undefined) {
      this.#readers.wake()
    }
  }
}

class Waiters {
  readonly #all: Set<() => void>

  constructor() {
    this.#all = new Set()
  }

  get any(): boolean {
    return this.#all.size > 0
  }

  /** Resolves on `wake`, or after `ms` at the latest. */
  wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer)
        this.#all.delete(done)
        resolve()
      }
      const timer = setTimeout(done, ms)
      this.#all.add(done)
    })
  }

  /** Wakes the waiters in arrival order. */
  wake(): void {
    for (const done of this.#all) done()
  }
}
