/**
 * The contents of a chain's log files, which docs/internals/backup.md specifies:
 *
 *     "quorate revisions 1\n" | MessagePack body | SHA-256 of both
 */

import { createHash } from 'node:crypto'
import { Packr } from 'msgpackr'
import { alignedZeros } from '../../storage/leveldb/last-pages.ts'
import { PackBuffer } from '../pack-buffer.ts'
import type { PackedRevisions, StampRun } from '../ports.ts'

/** Consecutive revisions, each a list of stored records in the order of their sub-revisions. */
export interface RevisionsEntry<Revisions = readonly (readonly Uint8Array[])[]> {
  readonly type: 'revisions'
  readonly time: number
  readonly first: number
  readonly revisions: Revisions
  /** Ascending, if the source has them. They may omit revisions, and cover others. */
  readonly stampRuns?: readonly StampRun[] | undefined
}

export interface LeasesEntry {
  readonly type: 'leases'
  readonly time: number
  readonly granted: readonly (readonly [id: bigint, ttl: number])[]
  /** "others" means every lease that is not in `granted`. */
  readonly ended: readonly bigint[] | 'others'
}

/** Replaces all users and roles. They are encoded as in etcd's buckets. */
export interface UsersEntry {
  readonly type: 'users'
  readonly time: number
  readonly enabled: boolean
  readonly revision: number
  readonly users: readonly Uint8Array[]
  readonly roles: readonly Uint8Array[]
}

export type LogEntry = RevisionsEntry | LeasesEntry | UsersEntry

export type NewEntry = LogEntry | RevisionsEntry<RevisionsEntry['revisions'] | PackedRevisions>

export interface LogBody {
  /** The file's own name, which puts the name under the checksum. */
  readonly name: string
  /** Changes with the users, so that a restarted backup knows whether it has the latest. */
  readonly usersVersion: string
  readonly entries: readonly LogEntry[]
}

/** The message is a phrase that continues the file's name: "is damaged". */
export class LogFormatError extends Error {
  override readonly name = 'LogFormatError'
}

const VERSION = 1
const HEAD = Buffer.from(`quorate revisions ${VERSION}\n`)
const HASH_BYTES = 32
const MAP_OF_3 = 0x83
const packer = new Packr({ useRecords: false, variableMapSize: true })

/** Encodes each entry at once, and can reuse its memory for the next file. */
export class LogEncoder {
  /** The number of entries. */
  count = 0
  /** A folder can write aligned memory past the page cache. */
  readonly #output = new PackBuffer((length) => alignedZeros(length).buffer)
  readonly #countAt: number

  constructor() {
    this.#output.append(HEAD)
    this.#output.append(Buffer.of(MAP_OF_3))
    this.#output.append(packer.pack('entries'))
    // This reserves four bytes, in which `finish` stores the number of entries.
    this.#output.arrayHead(2 ** 32 - 1)
    this.#countAt = this.#output.size - 4
  }

  get size(): number {
    return this.#output.size
  }

  add(entry: NewEntry): void {
    const output = this.#output
    this.count++
    if (entry.type !== 'revisions' || !('bytes' in entry.revisions)) {
      return output.append(packer.pack(entry))
    }
    const { revisions, ...fields } = entry
    // The map ends with the one byte of an empty array.
    output.append(packer.pack({ ...fields, revisions: [] }).subarray(0, -1))
    output.arrayHead(revisions.length)
    output.append(revisions.bytes)
  }

  /** Returns the file, which is valid until the next `add`. */
  finish(name: string, usersVersion: string): Buffer {
    const output = this.#output
    output.bytes.writeUInt32BE(this.count, this.#countAt)
    for (const text of ['name', name, 'usersVersion', usersVersion])
      output.append(packer.pack(text))
    output.append(createHash('sha256').update(output.bytes).digest())
    const { bytes } = output
    output.size = this.#countAt + 4
    this.count = 0
    return bytes
  }
}

export function encodeLog({ name, usersVersion, entries }: LogBody): Buffer {
  const encoder = new LogEncoder()
  for (const entry of entries) encoder.add(entry)
  return encoder.finish(name, usersVersion)
}

/** Returns the run of each of the entry's revisions. */
export function stampsOf({
  first,
  revisions,
  stampRuns = [],
}: RevisionsEntry): (StampRun | undefined)[] {
  const runs = revisions.map((): StampRun | undefined => undefined)
  const offsetOf = (revision: number): number => Math.max(revision - first, 0)
  for (const run of stampRuns) runs.fill(run, offsetOf(run[0]), offsetOf(run[1] + 1))
  return runs
}

/** The records are views of `bytes`. */
export function decodeLog(name: string, bytes: Buffer): LogBody {
  const end = Math.max(0, bytes.length - HASH_BYTES)
  const hash = createHash('sha256').update(bytes.subarray(0, end)).digest()
  const [, version] = /^quorate revisions (\d+)\n/.exec(bytes.toString('latin1', 0, 32)) ?? []
  if (version === undefined || !hash.equals(bytes.subarray(end))) {
    throw new LogFormatError('is damaged: its checksum does not match')
  }
  if (Number(version) !== VERSION) {
    throw new LogFormatError(`has format ${version}, which needs a later release of Quorate`)
  }
  const body = packer.unpack(bytes.subarray(HEAD.length, end)) as LogBody
  if (body.name !== name) throw new LogFormatError(`has the contents of ${body.name}`)
  return body
}
