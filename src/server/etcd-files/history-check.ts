/**
 * Rejects the histories that a start would reject (mvcc/restore.ts), so that a restore fails now
 * instead of then. It builds no ordered index, and takes about 30 bytes for a key of any length.
 */

import { assert } from '../../base/assert.ts'
import { rangeCrc32c } from '../../base/crc32c.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { isRevisionMark, StoredFields } from '../../mvcc/kv.ts'
import { decodeRevision } from '../../mvcc/revision.ts'
import { Column } from './column.ts'
import { KeyNumbering } from './key-numbering.ts'

/** The states of keys that are not live. Compaction forgets a deleted key. */
const UNKNOWN = 0
const DELETED = -1

/** Condenses a live key's create revision and version into a positive number. */
function liveState(createRevision: number, version: number): number {
  return ((Math.imul(createRevision, 0x9e37_79b1) + version) & 0x3fff_ffff) + 1
}

export class HistoryCheck {
  readonly #keys = new KeyNumbering()
  readonly #states = new Column()
  /** The two halves of each key's lease. */
  readonly #leases = new Column()
  readonly #lease = new DataView(new ArrayBuffer(8))
  /** The checksum of each key's newest record, or 0 if it is deleted. */
  readonly #checksums = new Column()
  #liveCount = 0
  #checksum = 0
  readonly #fields = new StoredFields()
  #view: DataView = new DataView(new ArrayBuffer(0))
  #last = { main: -1, sub: 0 }

  /** The number of keys that are not deleted. */
  get liveCount(): number {
    return this.#liveCount
  }

  /** Identifies the keys that are not deleted, with their values and revisions. */
  get checksum(): number {
    return this.#checksum >>> 0
  }

  /** The leases of the keys that are not deleted. */
  get leasesInUse(): ReadonlySet<bigint> {
    const leases = new Set<bigint>()
    for (let number = 0; number < this.#keys.size; number++) {
      this.#lease.setInt32(0, this.#leases.get(2 * number))
      this.#lease.setInt32(4, this.#leases.get(2 * number + 1))
      leases.add(this.#lease.getBigInt64(0))
    }
    leases.delete(0n)
    return leases
  }

  /** Takes the records in key order. Throws an AssertionError if one is missing. */
  add({ key, value }: BackendRecord, compactedRevision: number): void {
    const { revision, tombstone } = decodeRevision(key)
    const { main, sub } = revision
    assert(main > this.#last.main || sub > this.#last.sub, 'revisions ascend')
    this.#last = revision
    if (isRevisionMark(value)) return
    this.#fields.read(value)
    const { version, createRevision, lease } = this.#fields
    const number = this.#keys.numberOf(this.#fields.key)
    const previous = this.#states.get(number)
    if (previous !== UNKNOWN && main > compactedRevision) {
      const follows =
        previous === DELETED
          ? !tombstone && version === 1 && createRevision === main
          : tombstone || previous === liveState(createRevision, version - 1)
      if (!follows) assert(false, 'no record is missing in the backend', { main, version })
    }
    const deadState = main < compactedRevision ? UNKNOWN : DELETED
    this.#states.set(number, tombstone ? deadState : liveState(createRevision, version))
    this.#liveCount += (tombstone ? 0 : 1) - (previous > 0 ? 1 : 0)
    const checksum = tombstone ? 0 : this.#checksumOf(value)
    this.#checksum = (this.#checksum + checksum - this.#checksums.get(number)) | 0
    this.#checksums.set(number, checksum)
    if (lease !== 0n || previous > 0) this.#setLease(number, lease)
  }

  #setLease(number: number, lease: bigint): void {
    this.#lease.setBigInt64(0, lease)
    this.#leases.set(2 * number, this.#lease.getInt32(0))
    this.#leases.set(2 * number + 1, this.#lease.getInt32(4))
  }

  /**
   * Most records share a buffer with the one before, and a view of it saves a third of the time.
   */
  #checksumOf({ buffer, byteOffset, length }: Uint8Array): number {
    if (this.#view.buffer !== buffer) this.#view = new DataView(buffer)
    return rangeCrc32c(this.#view, byteOffset, byteOffset + length) | 0
  }
}
