/**
 * Encodes a member's state as the buckets of etcd's backend. The `key` bucket is not built here:
 * its records are identical to the state store's.
 *
 * The `cluster` bucket is empty because an etcd older than the version stored there would not
 * start. Members restored from a snapshot negotiate their version again.
 */

import type { BackendRecord } from '../../base/ports.ts'
import { encodeAlarmMember } from '../../codec/etcdserverpb.ts'
import { encodeLease } from '../../codec/etcdpb.ts'
import type { LeaseState } from '../../lease/lease-table.ts'
import { encodeRevisionParts } from '../../mvcc/revision.ts'
import type { ConfState } from '../../raft/types.ts'
import type { Checkpoint } from '../apply/checkpoint.ts'
import type { ClusterMember } from '../apply/membership.ts'
import { shortId } from '../short-id.ts'
import { authRecords, roleRecord, userRecord } from './etcd-auth.ts'

export interface EtcdBucket {
  readonly name: string
  /** Sorted by key. */
  readonly records: readonly BackendRecord[]
}

const NOTHING = new Uint8Array(0)

/** Returns all buckets except `key`, unsorted. */
export function etcdBuckets(checkpoint: Checkpoint): EtcdBucket[] {
  const { membership, leases, alarms, auth } = checkpoint
  const buckets = {
    alarm: alarms.map((alarm) => {
      const { memberId, type } = alarm
      return { key: encodeAlarmMember({ memberId, alarm: type }), value: NOTHING }
    }),
    auth: authRecords(auth),
    authRoles: auth.roles.map(roleRecord),
    authUsers: auth.users.map(userRecord),
    cluster: [],
    lease: leases.map(leaseRecord),
    members: membership.members.map((member) => textRecord(shortId(member.id), memberJson(member))),
    members_removed: membership.removed.map((id) => textRecord(shortId(id), 'removed')),
    meta: metaRecords(checkpoint),
  }
  return Object.entries(buckets).map(([name, records]) => ({
    name,
    records: records.toSorted((a, b) => Buffer.compare(a.key, b.key)),
  }))
}

/** An etcd that starts from this snapshot completes any unfinished compaction. */
function metaRecords(checkpoint: Checkpoint): BackendRecord[] {
  const { appliedIndex, appliedTerm, confState } = checkpoint
  const { compactedRevision, finishedCompactRevision } = checkpoint
  const records = [
    { key: bytesOf('consistent_index'), value: uint64Bytes(BigInt(appliedIndex)) },
    { key: bytesOf('term'), value: uint64Bytes(BigInt(appliedTerm)) },
    textRecord('confState', confStateJson(confState)),
  ]
  const marks = { scheduled: compactedRevision, finished: finishedCompactRevision }
  for (const [name, revision] of Object.entries(marks)) {
    if (revision < 0) continue
    const value = encodeRevisionParts(revision, 0, false)
    records.push({ key: bytesOf(`${name}CompactRev`), value })
  }
  return records
}

function leaseRecord({ id, ttl, remainingTtl }: LeaseState): BackendRecord {
  return { key: uint64Bytes(id), value: encodeLease({ id, ttl, remainingTtl }) }
}

/** Builds the JSON by hand, because JSON.stringify would round 64-bit ids. */
function memberJson({ id, name, peerUrls, clientUrls, isLearner }: ClusterMember): string {
  const rest = {
    peerURLs: peerUrls,
    ...(isLearner && { isLearner }),
    ...(name !== '' && { name }),
    ...(clientUrls.length > 0 && { clientURLs: clientUrls }),
  }
  return `{"id":${decimal(id)},${JSON.stringify(rest).slice(1)}`
}

function confStateJson({ voters, learners }: ConfState): string {
  const list = (ids: readonly string[]): string => `[${ids.map(decimal).join()}]`
  const rest = learners.length > 0 ? `"learners":${list(learners)},` : ''
  return `{"voters":${list(voters)},${rest}"auto_leave":false}`
}

function decimal(id: string): string {
  return BigInt(`0x${id}`).toString()
}

function textRecord(key: string, value: string): BackendRecord {
  return { key: bytesOf(key), value: bytesOf(value) }
}

function bytesOf(text: string): Uint8Array {
  return Buffer.from(text)
}

function uint64Bytes(value: bigint): Uint8Array {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value))
  return bytes
}
