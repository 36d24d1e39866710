/**
 * A large deletion. The index is updated at once. The tombstone records, which reads of keys do not
 * need, are written later in slices:
 *
 *     revision R    first key {R, 0}t   second key {R, 1}t   third key {R, 2}t   …
 *                   ───────────── written ────────────────►  pending
 *
 * The keys were live at R - 1, because the transaction had put none of them. The store keeps that
 * revision readable until the last record is written.
 */

import type { Backend } from '../base/ports.ts'
import type { Change } from './change.ts'
import type { KeyVersion } from './key-index.ts'
import { encodeDeletion, encodeTombstone } from './kv.ts'
import { encodeRevisionParts } from './revision.ts'
import type { SweptKeys, VersionWalk } from './swept-keys.ts'
import type { TreeIndex } from './tree-index.ts'

/** The position of a sweep within its transaction. */
export interface SweepPlace {
  readonly revision: number
  /** The sub-revision of its first key. */
  readonly sub: number
  /** The number of individual changes before it. */
  readonly changesBefore: number
}

export class Sweep {
  readonly revision: number
  readonly changesBefore: number
  readonly keys: SweptKeys
  /** The number of keys deleted. */
  readonly count: number
  readonly #walk: VersionWalk
  readonly #sub: number
  #written: number

  constructor(place: SweepPlace, keys: SweptKeys, count: number, index: TreeIndex) {
    this.revision = place.revision
    this.changesBefore = place.changesBefore
    this.keys = keys
    this.count = count
    this.#sub = place.sub
    this.#walk = keys.versions(index, place.revision - 1)
    this.#written = 0
  }

  get unwrittenCount(): number {
    return this.count - this.#written
  }

  get isWritten(): boolean {
    return this.unwrittenCount === 0
  }

  /** Writes the tombstones of the next `max` keys and returns their changes. */
  write(backend: Backend, max: number): Change[] {
    return this.#walk.next(max).map((version) => this.#delete(backend, version))
  }

  #delete(backend: Backend, { key, modRevision }: KeyVersion): Change {
    const { revision } = this
    const sub = this.#sub + this.#written++
    backend.put(encodeRevisionParts(revision, sub, true), encodeTombstone(key))
    return { type: 'delete', key, record: encodeDeletion(key, revision), previous: modRevision }
  }
}
