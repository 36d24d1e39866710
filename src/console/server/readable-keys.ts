/** The current keys below a prefix, without those that the caller may not read. */

import type { KeyDetails } from '../api-types.ts'
import { keyRange, prefixRange } from '../../base/key-range.ts'
import type { KeySet } from '../../base/key-set.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import { leaseOf, valueOf } from '../../mvcc/kv.ts'
import type { KeyVersion, Store } from '../../mvcc/store.ts'
import { etcdError } from '../../server/errors.ts'
import type { RevisionTimes } from './key-history.ts'
import { secretMark } from './secret-mark.ts'

/** Fills a table cell, and covers the values that are short enough to edit there. */
const EXCERPT_BYTES = 512

export class ReadableKeys {
  readonly prefix: Key
  readonly #store: Store
  readonly #times: RevisionTimes
  readonly #allowed: KeySet

  /** Throws if the caller may read nothing below the prefix. The top level is always listed. */
  constructor(store: Store, times: RevisionTimes, allowed: KeySet, prefix: Key) {
    if (prefix !== '' && allowed.within(prefixRange(prefix)).length === 0) {
      throw etcdError('permission-denied')
    }
    this.prefix = prefix
    this.#store = store
    this.#times = times
    this.#allowed = allowed
  }

  get revision(): number {
    return this.#store.currentRevision
  }

  /** Whether the caller's permissions leave out a part of the prefix. */
  get isPartial(): boolean {
    return !this.#allowed.holds(prefixRange(this.prefix))
  }

  /** `folder` starts with the prefix. */
  count(folder: Key): number {
    return this.#allowed
      .within(prefixRange(folder))
      .map(({ start, end }) => this.#store.count(keyRange(start, end ?? ZERO_KEY), this.revision))
      .reduce((sum, count) => sum + count, 0)
  }

  /** Returns up to `max` keys in order, starting at `first`. */
  from(first: Key, max: number): KeyVersion[] {
    const found: KeyVersion[] = []
    for (const { start, end } of this.#allowed.within(prefixRange(this.prefix))) {
      if (found.length === max) break
      if (end !== undefined && end <= first) continue
      const from = first > start ? first : start
      found.push(...this.#store.versionsAt(from, end, this.revision, max - found.length))
    }
    return found
  }

  value({ modRevision }: KeyVersion): Uint8Array {
    return valueOf(this.#store.recordOnce(modRevision))
  }

  /** The excerpt of a long value starts at `offset`. */
  details({ modRevision }: KeyVersion, offset = 0): KeyDetails {
    const record = this.#store.recordOnce(modRevision)
    const value = valueOf(record)
    const start = value.length > EXCERPT_BYTES ? offset : 0
    return {
      excerpt: Buffer.from(value.subarray(start, start + EXCERPT_BYTES)).toString('base64'),
      ...secretMark(value, start, EXCERPT_BYTES),
      offset: start,
      size: value.length,
      revision: modRevision.main,
      isLeased: leaseOf(record) !== 0n,
      time: this.#times.timeOf(modRevision.main) ?? null,
      user: this.#times.userOf(modRevision.main),
      message: this.#times.messageOf(modRevision.main),
    }
  }
}
