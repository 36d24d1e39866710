/**
 * Rejects the histories that a start would reject (mvcc/restore.ts), so that a restore fails now
 * instead of then. It builds no ordered index, which would take half of a restore's time.
 */

import { assert } from '../../base/assert.ts'
import { rangeCrc32c } from '../../base/crc32c.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { isRevisionMark, StoredFields } from '../../mvcc/kv.ts'
import { decodeRevision } from '../../mvcc/revision.ts'
import { KeyNumbering } from './key-numbering.ts'

/** The versions of keys that are not live. Compaction forgets a deleted key. */
const DELETED = 0
const UNKNOWN = -1

export class HistoryCheck {
  readonly #keys = new KeyNumbering()
  /** The newest version and the create revision of each key, by its number. */
  readonly #versions: number[] = []
  readonly #createRevisions: number[] = []
  /** The lease of each key that has one, by its number. */
  readonly #leases: (bigint | undefined)[] = []
  /** The checksum of each key's newest record, or 0 if it is deleted. */
  readonly #checksums: number[] = []
  readonly #fields = new StoredFields()
  #view: DataView = new DataView(new ArrayBuffer(0))
  #last = { main: -1, sub: 0 }

  /** The number of keys that are not deleted. */
  get liveCount(): number {
    return this.#versions.reduce((count, version) => (version > DELETED ? count + 1 : count), 0)
  }

  /** Identifies the keys that are not deleted, with their values and revisions. */
  get checksum(): number {
    return this.#checksums.reduce((sum, checksum) => (sum + checksum) >>> 0, 0)
  }

  /** The leases of the keys that are not deleted. */
  get leasesInUse(): ReadonlySet<bigint> {
    return new Set(this.#leases.filter((lease) => lease !== undefined))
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
    const previous = this.#versions[number] ?? UNKNOWN
    if (previous !== UNKNOWN && main > compactedRevision) {
      const created = previous === DELETED ? main : this.#createRevisions[number]
      const follows = tombstone
        ? previous !== DELETED
        : version === previous + 1 && createRevision === created
      if (!follows) assert(false, 'no record is missing in the backend', { main, version })
    }
    if (!tombstone) this.#versions[number] = version
    else this.#versions[number] = main < compactedRevision ? UNKNOWN : DELETED
    this.#createRevisions[number] = createRevision
    this.#checksums[number] = tombstone ? 0 : this.#checksumOf(value)
    this.#leases[number] = lease === 0n ? undefined : lease
  }

  /** Most records share a buffer with the one before, and a view of it saves a third of the time. */
  #checksumOf({ buffer, byteOffset, length }: Uint8Array): number {
    if (this.#view.buffer !== buffer) this.#view = new DataView(buffer)
    return rangeCrc32c(this.#view, byteOffset, byteOffset + length) | 0
  }
}
