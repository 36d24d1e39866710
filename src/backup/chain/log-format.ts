/**
 * The contents of a chain's log files, which docs/internals/backup.md specifies:
 *
 *     "quorate revisions 1\n" | MessagePack body | SHA-256 of both
 */

import { createHash } from 'node:crypto'
import { Packr } from 'msgpackr'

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
const packer = new Packr({ useRecords: false, variableMapSize: true })

export function encodeLog(body: LogBody): Buffer {
  const packed = packer.pack(body)
  return Buffer.concat([HEAD, packed, createHash('sha256').update(HEAD).update(packed).digest()])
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
