/**
 * A large range that a transaction reads before its first write. It reads the revision before the
 * transaction, so the responding member can run it later, in slices (see previous-values.ts).
 */

import type { RangeRequest, RangeResponseInput } from '../../codec/generated/etcdserverpb.ts'
import type { EncodedKeyValue } from '../../mvcc/kv.ts'
import type { RecordReader } from '../../mvcc/record-reader.ts'
import type { Store } from '../../mvcc/store.ts'
import type { DeferredValues } from '../errors.ts'
import { RangeExecution, type IsOver } from './range.ts'

export class DeferredRange implements DeferredValues {
  readonly field = 'kvs'
  readonly response: RangeResponseInput
  readonly records: RecordReader
  readonly #execution: RangeExecution
  #isDone: boolean

  constructor(response: RangeResponseInput, store: Store, request: RangeRequest, revision: number) {
    this.response = response
    this.#execution = new RangeExecution(store, request, revision, false)
    this.records = this.#execution.records
    this.#isDone = false
  }

  next(max: number, isOver?: IsOver): readonly EncodedKeyValue[] | undefined {
    if (this.#isDone) return undefined
    this.#isDone = this.#execution.step(max, isOver)
    if (this.#isDone) {
      const { more, count } = this.#execution.result()
      this.response.more = more
      this.response.count = count
    }
    return this.#execution.takeRecords()
  }
}
