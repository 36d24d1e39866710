/**
 * What a stopped etcd has on its disk: who it is, where its log ends, and what of the log its
 * database does not contain yet.
 *
 *   log:       1 ·········· consistent index ────────── last entry
 *   database:  all of it up to there          `entries`
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DatabaseReader } from '../../bbolt/database-reader.ts'
import {
  decodeWalConfChange,
  decodeWalEntry,
  decodeWalHardState,
  decodeWalMetadata,
  WalConfChange_Type as ChangeType,
  WalEntry_Type as EntryType,
  type WalEntry,
} from '../../codec/etcdpb.ts'
import type { Member } from '../apply/membership.ts'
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

/**
 * The members after the last entry. The log is right where it reaches back to the first one: the
 * database has their names, and may have members from before a restore.
 */
export function membersOf(database: DatabaseReader, { changes }: EtcdLog): Member[] {
  const stored = new Map<string, Member>()
  for (const { key, value } of [...database.records('members')].flat()) {
    const id = textOf(key).padStart(16, '0')
    stored.set(id, memberOf(id, textOf(value), false))
  }
  if (changes === undefined) return [...stored.values()]
  const members = new Map<string, Member>()
  for (const entry of changes) {
    const { type, memberId: id, context } = decodeWalConfChange(entry.data)
    if (type === ChangeType.REMOVE_NODE) {
      members.delete(id)
      continue
    }
    const changed = memberOf(id, textOf(context), type === ChangeType.ADD_LEARNER_NODE)
    const { name, clientUrls } = stored.get(id) ?? members.get(id) ?? changed
    members.set(id, { ...changed, name, clientUrls })
  }
  return [...members.values()]
}

/** From etcd's JSON. Its `id` is a number that a double cannot hold. */
function memberOf(id: string, json: string, isLearner: boolean): Member {
  try {
    const fields = JSON.parse(json) as Readonly<Record<string, unknown>>
    const { peerURLs, clientURLs = [], name = '', isLearner: isStoredLearner } = fields
    if (isTexts(peerURLs) && isTexts(clientURLs) && typeof name === 'string') {
      const learns = isLearner || isStoredLearner === true
      return { id, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner: learns }
    }
  } catch {
    // Said below.
  }
  throw new EtcdStateError(`what it has about member ${id} cannot be read`)
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((text) => typeof text === 'string')
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString()
}
