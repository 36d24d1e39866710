/**
 * The state hash: one number that summarizes everything applied so far. Members that applied the
 * same entries with the same effects have the same hash at the same index. Once a member's effects
 * differ, its hash differs permanently.
 *
 *     hash(i) = crc32c(changes of entry i, then its index, term, operation, outcome, revision;
 *                      continued from hash(i - 1))
 *
 * The difference is permanent because equal input maps different checksums to different checksums.
 *
 * The hash covers the effects of applying, not later damage on disk.
 *
 * Invariant: the input is the same in all versions that may share a cluster. A change to this
 * format must take effect at one log index on all members.
 */

import { assert } from '../../base/assert.ts'
import { crc32c } from '../../base/crc32c.ts'
import type { Change } from '../../mvcc/change.ts'
import type { Commit } from '../../mvcc/commit.ts'
import type { Entry } from '../../raft/types.ts'

/** The hash after the entry with this index and term was applied. */
export interface StatePoint {
  readonly index: number
  readonly term: number
  readonly hash: number
}

/** The point of a member that has applied nothing. */
export const INITIAL_POINT: StatePoint = { index: 0, term: 0, hash: 0 }

/** Covers almost a second of entries under full load, in 192 KiB. */
const POINTS_KEPT = 16_384

const COMMIT = 1
const PUT = 2
const DELETE = 3
const END = 4
const END_WITH_DATA = 5

/** Fits the longest fixed part, including two strings. */
const SCRATCH_BYTES = 256
const TEXT_MAX = 64

export class StateHash {
  readonly #hashes: Uint32Array
  readonly #terms: Float64Array
  readonly #scratch: Uint8Array
  #used: number
  #hash: number
  #index: number
  #oldestIndex: number
  /** Whether the entry being applied has changed any keys. */
  #hasChanges: boolean

  /** Continues from `start`, as saved in a checkpoint. `pointsKept` must be a power of two. */
  constructor(start: StatePoint = INITIAL_POINT, pointsKept = POINTS_KEPT) {
    this.#hashes = new Uint32Array(pointsKept)
    this.#terms = new Float64Array(pointsKept)
    this.#scratch = new Uint8Array(SCRATCH_BYTES)
    this.#used = 0
    this.#hash = start.hash
    this.#index = start.index
    this.#oldestIndex = start.index
    this.#hasChanges = false
    this.reset(start)
  }

  /** The index of the last entry hashed. */
  get index(): number {
    return this.#index
  }

  /** The hash after the last entry, as an unsigned 32-bit number. Checkpoints save this. */
  get value(): number {
    return this.#hashes[this.#slot(this.#index)] ?? 0
  }

  get newest(): StatePoint {
    return this.#point(this.#index)
  }

  /** The point at `index`; undefined when it is not applied yet or no longer kept. */
  at(index: number): StatePoint | undefined {
    return index > this.#index || index < this.#oldestIndex ? undefined : this.#point(index)
  }

  /** Hashes one transaction of the entry being applied. */
  change({ revision, changes }: Commit): void {
    if (changes.length === 0) return
    this.beginCommit(revision, changes.length)
    this.addChanges(changes)
  }

  /** Like `change`, for a transaction whose `count` changes follow through `addChanges`. */
  beginCommit(revision: number, count: number): void {
    this.#hasChanges = true
    this.#addByte(COMMIT)
    this.#addNumber(revision)
    this.#addNumber(count)
  }

  addChanges(changes: readonly Change[]): void {
    for (const { type, record } of changes) {
      this.#addByte(type === 'put' ? PUT : DELETE)
      this.#addNumber(record.length)
      this.#mixScratch()
      this.#hash = crc32c(record, this.#hash)
    }
  }

  /**
   * Finishes hashing an applied entry. `operation` is the request's name in the log ('' for a
   * no-op), `outcome` is 'ok' or the error's tag, and `revision` is the store's revision
   * afterwards. If the entry changed no key, its own bytes are hashed.
   */
  endEntry(entry: Entry, operation: string, outcome: string, revision: number): void {
    const { index, term, data } = entry
    if (index !== this.#index + 1) {
      assert(false, 'entries are hashed in order', { index, hashed: this.#index })
    }
    this.#addByte(this.#hasChanges ? END : END_WITH_DATA)
    this.#addNumber(index)
    this.#addNumber(term)
    this.#addNumber(revision)
    this.#addText(operation)
    this.#addText(outcome)
    if (!this.#hasChanges) this.#addNumber(data.length)
    this.#mixScratch()
    if (!this.#hasChanges) this.#hash = crc32c(data, this.#hash)
    this.#hasChanges = false
    this.#append(index, term)
  }

  /** Restarts from the hash of an installed snapshot. */
  reset(start: StatePoint): void {
    this.#used = 0
    this.#hash = start.hash
    this.#oldestIndex = start.index
    this.#hasChanges = false
    this.#append(start.index, start.term)
  }

  #append(index: number, term: number): void {
    const slot = this.#slot(index)
    this.#hashes[slot] = this.#hash
    this.#terms[slot] = term
    this.#index = index
    this.#oldestIndex = Math.max(this.#oldestIndex, index - this.#hashes.length + 1)
  }

  #point(index: number): StatePoint {
    const slot = this.#slot(index)
    return { index, term: this.#terms[slot] ?? 0, hash: this.#hashes[slot] ?? 0 }
  }

  #slot(index: number): number {
    return index & (this.#hashes.length - 1)
  }

  #mixScratch(): void {
    this.#hash = crc32c(this.#scratch.subarray(0, this.#used), this.#hash)
    this.#used = 0
  }

  #addByte(byte: number): void {
    this.#scratch[this.#used++] = byte
  }

  /** Adds eight bytes. */
  #addNumber(value: number): void {
    this.#addHalf(value >>> 0)
    this.#addHalf(Math.floor(value / 2 ** 32))
  }

  #addHalf(value: number): void {
    const scratch = this.#scratch
    scratch[this.#used++] = value
    scratch[this.#used++] = value >>> 8
    scratch[this.#used++] = value >>> 16
    scratch[this.#used++] = value >>> 24
  }

  #addText(text: string): void {
    if (text.length > TEXT_MAX) assert(false, 'a hashed name is short', { text })
    this.#addByte(text.length)
    for (let i = 0; i < text.length; i++) this.#addByte(text.charCodeAt(i))
  }
}
