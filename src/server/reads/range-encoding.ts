/**
 * Encodes a large RangeResponse while its records are read (record-parts.ts):
 *
 *     header │ kvs │ more, count
 */

import {
  encodeRangeResponse,
  type RangeResponseInput,
  type ResponseHeaderInput,
} from '../../codec/etcdserverpb.ts'
import type { EncodedKeyValue } from '../../mvcc/kv.ts'
import { MessageParts } from '../../rpc/message-parts.ts'
import type { RangeResult } from '../apply/range.ts'
import { RecordParts, type Encodable } from './record-parts.ts'

export type EncodableRange = Encodable<RangeResponseInput>

export class RangeEncoder {
  readonly #header: ResponseHeaderInput
  readonly #kvs: RecordParts

  constructor(header: ResponseHeaderInput) {
    this.#header = header
    this.#kvs = new RecordParts('kvs')
  }

  /** Throws a StatusError if the response grows too large. */
  add(kvs: readonly EncodedKeyValue[]): void {
    this.#kvs.add(kvs)
  }

  /**
   * Adds the remaining `kvs` and returns the response. A response larger than one slice has only
   * its encoded `parts`.
   */
  finish({ kvs, more, count }: RangeResult): EncodableRange {
    this.add(kvs)
    const header = this.#header
    const { few } = this.#kvs
    if (few !== undefined) return { header, kvs: few, more, count }
    const first = encodeRangeResponse({ header })
    const last = encodeRangeResponse({ more, count })
    return { parts: new MessageParts([first, ...this.#kvs.finish(), last]) }
  }
}
