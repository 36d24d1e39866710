/**
 * The previous values in the response to a large deletion. Reading them while applying the entry
 * would block the event loop, and only one member needs them. So the responding member reads them
 * afterwards, in slices, and pins the revision before the deletion until it is done.
 */

import type { DeleteRangeResponseInput } from '../../codec/generated/etcdserverpb.ts'
import type { EncodedKeyValue } from '../../mvcc/kv.ts'
import { RecordReader } from '../../mvcc/record-reader.ts'
import type { KeyVersion, Store } from '../../mvcc/store.ts'
import type { Sweep } from '../../mvcc/sweep.ts'
import type { VersionWalk } from '../../mvcc/swept-keys.ts'
import type { DeferredValues } from '../errors.ts'
import type { IsOver } from './range.ts'

/** Bytes of records read per batch: about half a millisecond of copying. */
const BYTES_AT_ONCE = 1024 * 1024

export class PreviousValues implements DeferredValues {
  readonly field = 'prevKvs'
  readonly response: DeleteRangeResponseInput
  readonly records: RecordReader
  readonly #walk: VersionWalk
  #versions: readonly KeyVersion[]
  #read: number

  constructor(response: DeleteRangeResponseInput, store: Store, sweep: Sweep) {
    this.response = response
    this.records = new RecordReader(store, false)
    this.#walk = sweep.previousVersions()
    this.#versions = []
    this.#read = 0
  }

  /**
   * Returns records in key order; fewer than `max` if they are long or cold, or `isOver` returns
   * true.
   */
  next(max: number, isOver?: IsOver): EncodedKeyValue[] | undefined {
    if (this.#read === this.#versions.length) {
      this.#versions = this.#walk.next(max)
      this.#read = 0
      if (this.#versions.length === 0) return undefined
    }
    const values: EncodedKeyValue[] = []
    let bytes = 0
    while (this.#read < this.#versions.length && values.length < max) {
      const value = this.records.read(this.#versions, this.#read, false)
      if (value === undefined) break
      this.#read++
      values.push(value)
      bytes += value.length
      if (bytes >= BYTES_AT_ONCE || isOver?.() === true) break
    }
    return values
  }
}
