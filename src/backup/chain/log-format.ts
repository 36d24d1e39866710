/**
 * The contents of a chain's log files, which docs/internals/backup.md specifies:
 *
 *     "quorate revisions 1\n" | MessagePack body | SHA-256 of both
 */

import { createHash } from 'node:crypto'
import { Packr } from 'msgpackr'
import type { PackedRevisions, RevisionStamp } from '../ports.ts'

/** Consecutive revisions, each a list of stored records in the order of their sub-revisions. */
export interface RevisionsEntry {
  readonly type: 'revisions'
  readonly time: number
  readonly first: number
  readonly revisions: readonly (readonly Uint8Array[])[]
  /** One for each revision, if the source has them. */
  readonly stamps?: readonly (LogStamp | null)[] | undefined
}

/** The server's own time and user of a revision. The user is null for the expiry of a lease. */
export type LogStamp = readonly [time: number, user: string | null]

/** It is written as a `RevisionsEntry`. */
export interface PackedEntry extends PackedRevisions {
  readonly type: 'packed'
  readonly time: number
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

export interface LogBody<Entry = LogEntry> {
  /** The file's own name, which puts the name under the checksum. */
  readonly name: string
  /** Changes with the users, so that a restarted backup knows whether it has the latest. */
  readonly usersVersion: string
  readonly entries: readonly Entry[]
}

/** The message is a phrase that continues the file's name: "is damaged". */
export class LogFormatError extends Error {
  override readonly name = 'LogFormatError'
}

const VERSION = 1
const HEAD = Buffer.from(`quorate revisions ${VERSION}\n`)
const HASH_BYTES = 32
/** MessagePack's markers. */
const [MAP_OF_3, MAP_OF_5, ARRAY_32] = [Buffer.of(0x83), Buffer.of(0x85), 0xdd]
const packer = new Packr({ useRecords: false, variableMapSize: true })

export function logStamp(stamp: RevisionStamp | undefined): LogStamp | null {
  return stamp === undefined ? null : [stamp.timeMs, stamp.isExpiry ? null : stamp.user]
}

export function encodeLog({
  name,
  usersVersion,
  entries,
}: LogBody<LogEntry | PackedEntry>): Buffer {
  const parts = [
    HEAD,
    MAP_OF_3,
    ...['name', name, 'usersVersion', usersVersion].map((one) => packer.pack(one)),
    ...arrayField('entries', entries.length),
    ...entries.flatMap((entry) => (entry.type === 'packed' ? partsOf(entry) : packer.pack(entry))),
  ]
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  return Buffer.concat([...parts, hash.digest()])
}

function partsOf({ time, first, count, bytes, stamps }: PackedEntry): Uint8Array[] {
  const list = stamps.map(([revisions, stamp]) => {
    const one = packer.pack(logStamp(stamp))
    return Buffer.allocUnsafe(revisions * one.length).fill(one)
  })
  const fields = ['type', 'revisions', 'time', time, 'first', first].map((one) => packer.pack(one))
  return [
    MAP_OF_5,
    ...fields,
    ...arrayField('revisions', count),
    bytes,
    ...arrayField('stamps', count),
    Buffer.concat(list),
  ]
}

/** Returns a map's key, and the head of its value: an array whose items follow. */
function arrayField(key: string, length: number): Uint8Array[] {
  const head = Buffer.alloc(5, ARRAY_32)
  head.writeUInt32BE(length, 1)
  return [packer.pack(key), head]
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
