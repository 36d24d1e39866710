/**
 * What a stopped etcd has on its disk: who it is, where its log ends, and what of the log its
 * database does not contain yet.
 *
 *   log:       1 ·········· consistent index ────────── last entry
 *   database:  all of it up to there          `entries`
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  decodeWalEntry,
  decodeWalHardState,
  decodeWalMetadata,
  WalEntry_Type as EntryType,
  type WalEntry,
} from '../../codec/etcdpb.ts'
import { unknownKind } from './etcd-entries.ts'
import { EtcdStateError } from './etcd-state.ts'
import { WAL_RECORD, WalReader, walFiles } from './etcd-wal.ts'

export interface EtcdLog {
  readonly memberId: string
  readonly clusterId: string
  readonly term: number
  /** The term of the last entry that the database contains; 0 when the log does not reach back. */
  readonly appliedTerm: number
  /** Behind the database, without a gap. */
  readonly entries: readonly WalEntry[]
  /** All changes of members, when the log begins with its first entry. */
  readonly changes: readonly WalEntry[] | undefined
}

/** Throws an EtcdStateError when the log is damaged, or lacks what the database needs. */
export function readEtcdLog(folder: string, consistentIndex: number): EtcdLog {
  const files = existsSync(folder) ? walFiles(readdirSync(folder)) : []
  if (files.length === 0) {
    throw new EtcdStateError(`it has no log in ${folder}; --wal-dir tells of another place`)
  }
  const reader = new WalReader()
  const log = new LogEnd(consistentIndex)
  for (const [i, name] of files.entries()) {
    const isLast = i === files.length - 1
    for (const { type, data } of reader.records(readFileSync(join(folder, name)), name, isLast)) {
      if (type === WAL_RECORD.METADATA) log.identity = decodeWalMetadata(data)
      else if (type === WAL_RECORD.STATE) log.term = decodeWalHardState(data).term
      else if (type === WAL_RECORD.ENTRY) log.add(decodeWalEntry(data))
      else if (type !== WAL_RECORD.SNAPSHOT) throw unknownKind(`a record in ${name}`)
    }
  }
  return log.finish()
}

/** Gathers entries; one whose index was there before replaces that one and all behind it. */
class LogEnd {
  identity = { memberId: '', clusterId: '' }
  term = 0
  readonly #consistentIndex: number
  #firstIndex = Infinity
  #lastIndex = 0
  #appliedTerm = 0
  #entries: WalEntry[] = []
  #changes: WalEntry[] = []

  constructor(consistentIndex: number) {
    this.#consistentIndex = consistentIndex
  }

  add(entry: WalEntry): void {
    const { index, type, term } = entry
    const isBefore = (other: WalEntry): boolean => other.index < index
    if (index <= this.#lastIndex) {
      this.#entries = this.#entries.filter(isBefore)
      this.#changes = this.#changes.filter(isBefore)
    }
    this.#firstIndex = Math.min(this.#firstIndex, index)
    this.#lastIndex = index
    if (index === this.#consistentIndex) this.#appliedTerm = term
    // Bytes of their own: the file that they are in is let go of.
    const kept = { ...entry, data: new Uint8Array(entry.data) }
    if (type !== EntryType.NORMAL) this.#changes.push(kept)
    if (index > this.#consistentIndex) this.#entries.push(kept)
  }

  finish(): EtcdLog {
    const { identity, term } = this
    const next = this.#consistentIndex + 1
    const isWhole = this.#entries.every(({ index }, i) => index === next + i)
    if (!isWhole || this.#lastIndex < this.#consistentIndex) {
      throw new EtcdStateError(`its log lacks entries behind ${this.#consistentIndex}`)
    }
    const changes = this.#firstIndex === 1 ? this.#changes : undefined
    return { ...identity, term, appliedTerm: this.#appliedTerm, entries: this.#entries, changes }
  }
}
