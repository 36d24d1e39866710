/** Recognizes a revision that a source repeats, without holding its records. */

import { crc32 } from 'node:zlib'
import { isTombstoneRecord } from '../../mvcc/kv.ts'

/** Deletions are compared only among this many first changes of a revision. */
const COMPARED_CHANGES = 1000

/**
 * The checksums of a revision's puts, which one request limits, and of its first deletions. A
 * compaction may remove records from the revision, but adds none.
 */
export class RevisionMark {
  readonly #checksums = new Set<number>()
  #count = 0

  static of(records: Iterable<Uint8Array>): RevisionMark {
    const mark = new RevisionMark()
    for (const record of records) mark.add(record)
    return mark
  }

  /** Takes the revision's next stored record. */
  add(record: Uint8Array): void {
    // It keeps twice as many as it compares, because a removal moves the later records forward.
    const isKept = this.#count++ < 2 * COMPARED_CHANGES || !isTombstoneRecord(record)
    if (isKept) this.#checksums.add(crc32(record))
  }

  /** Whether a repetition of the revision may have this record at index `sub`. */
  admits(record: Uint8Array, sub: number): boolean {
    if (sub >= this.#count) return false
    if (sub >= COMPARED_CHANGES && isTombstoneRecord(record)) return true
    return this.#checksums.has(crc32(record))
  }
}
