/**
 * The large revisions that streams have queued or are still sending. Each is held and counted once,
 * even if its watchers read it from history at different times.
 *
 * Invariant: an entry is in the table, and its bytes count, exactly while it has a reference.
 */

import { joinEvents, type EncodedEvents } from './watch-event.ts'

/** A watcher's events of one revision. */
export class SharedEvents {
  readonly revision: number
  readonly events: EncodedEvents
  readonly bytes: number
  references = 0
  #joined: Uint8Array | undefined
  /** Lists that have been compared already. */
  #copies: WeakSet<EncodedEvents> | undefined

  constructor(revision: number, events: EncodedEvents, bytes: number) {
    this.revision = revision
    this.events = events
    this.bytes = bytes
  }

  /** All events in one buffer, which a socket can take without a copy. */
  get joined(): Uint8Array {
    return (this.#joined ??= joinEvents(this.events))
  }

  equals(events: EncodedEvents): boolean {
    if (events === this.events || this.#copies?.has(events) === true) return true
    if (events.length !== this.events.length) return false
    if (events.some((event, i) => Buffer.compare(event, this.events[i]!) !== 0)) return false
    this.#copies ??= new WeakSet()
    this.#copies.add(events)
    return true
  }
}

export class SharedEventTable {
  readonly #byRevision = new Map<number, Set<SharedEvents>>()
  readonly #charge: ((bytes: number) => void) | undefined
  #bytes = 0

  constructor(charge?: (bytes: number) => void) {
    this.#charge = charge
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Returns the entry with these events, or a new one without a reference. */
  entryFor(revision: number, events: EncodedEvents, bytes: number): SharedEvents {
    for (const entry of this.#byRevision.get(revision) ?? []) {
      if (entry.bytes === bytes && entry.equals(events)) return entry
    }
    return new SharedEvents(revision, events, bytes)
  }

  retain(entry: SharedEvents): void {
    if (entry.references++ > 0) return
    const entries = this.#byRevision.get(entry.revision) ?? new Set()
    this.#byRevision.set(entry.revision, entries.add(entry))
    this.#bytes += entry.bytes
    this.#charge?.(entry.bytes)
  }

  release(entry: SharedEvents): void {
    if (--entry.references > 0) return
    const entries = this.#byRevision.get(entry.revision)!
    entries.delete(entry)
    if (entries.size === 0) this.#byRevision.delete(entry.revision)
    this.#bytes -= entry.bytes
    this.#charge?.(-entry.bytes)
  }
}
