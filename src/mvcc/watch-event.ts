/**
 * A change as watchers receive it, encoded once for all of them.
 *
 * Invariant: an event's bytes are immutable, because the queues of many streams share them.
 */

import type { Key } from '../base/key.ts'
import type { Change } from './change.ts'
import { encodeEvent } from './event-encoding.ts'
import type { KeyVersion } from './key-index.ts'
import { decodeKeyValue, type EncodedKeyValue } from './kv.ts'
import type { Revision } from './revision.ts'

/** Looks up the version that a change replaced. */
export interface PreviousVersions {
  readonly compactedRevision: number
  versionAt(key: Key, revision: number): KeyVersion | undefined
  /** Bypasses the cache, because a replaced version is rarely read again. */
  recordOnce(revision: Revision): EncodedKeyValue
}

/**
 * An event keeps its previous value only if that is at most this much longer than its own record,
 * because the caches that hold events count just the records.
 */
const KEPT_SURPLUS_BYTES = 256

/** One or more encoded events, in order. */
export type EncodedEvents = readonly Uint8Array[]

export function joinEvents(events: EncodedEvents): Uint8Array {
  return events.length === 1 ? events[0]! : Buffer.concat(events)
}

export class WatchEvent {
  readonly key: Key
  readonly type: 'put' | 'delete'
  readonly sub: number
  /** Whether the previous value has been brought into the page cache. */
  isPrefetched = false
  readonly #revision: number
  readonly #change: Change
  readonly #isFromHistory: boolean
  #plain: EncodedEvents | undefined
  #withPrevious: EncodedEvents | undefined

  /** A change read from history has no `previous`. */
  constructor(revision: number, sub: number, change: Change, isFromHistory: boolean) {
    this.key = change.key
    this.type = change.type
    this.sub = sub
    this.#revision = revision
    this.#change = change
    this.#isFromHistory = isFromHistory
    this.#plain = undefined
    this.#withPrevious = undefined
  }

  /** Returns a list that holds only this event. */
  plain(): EncodedEvents {
    this.#plain ??= [
      encodeEvent({ type: this.type, record: this.#change.record, previous: undefined }),
    ]
    return this.#plain
  }

  /**
   * Like `plain`, but includes the key's version at the previous revision. As in etcd, that is
   * omitted if the key was just created or that revision has been compacted.
   */
  withPrevious(store: PreviousVersions): EncodedEvents {
    // Check this first: another watcher may have filled the cache before the compaction.
    if (this.#revision - 1 < store.compactedRevision) return this.plain()
    if (this.#withPrevious !== undefined) return this.#withPrevious
    const revision = this.#previous(store)
    if (revision === undefined) return (this.#withPrevious = this.plain())
    const { type, record } = this.#change
    const previous = store.recordOnce(revision)
    const encoded = [encodeEvent({ type, record, previous })]
    if (previous.length <= record.length + KEPT_SURPLUS_BYTES) this.#withPrevious = encoded
    return encoded
  }

  /** Returns the record that `withPrevious` may have to read from the disk, if any. */
  unreadPrevious(store: PreviousVersions): Revision | undefined {
    const isGone = this.#revision - 1 < store.compactedRevision
    const isRead = this.isPrefetched || this.#withPrevious !== undefined
    return isGone || isRead ? undefined : this.#previous(store)
  }

  #previous(store: PreviousVersions): Revision | undefined {
    const { previous } = this.#change
    const before = this.#revision - 1
    if (!this.#isFromHistory) {
      if (previous === undefined) return undefined
      // A put earlier in the same transaction does not count as the previous version.
      if (previous.main <= before) return previous
    }
    if (this.type === 'put' && isCreation(this.#change.record)) return undefined
    return store.versionAt(this.key, before)?.modRevision
  }
}

function isCreation(record: EncodedKeyValue): boolean {
  const { createRevision, modRevision } = decodeKeyValue(record)
  return createRevision === modRevision
}
