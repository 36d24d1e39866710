/** The source and the standby, over gRPC. */

import { EMPTY_KEY, ZERO_KEY, type Key } from '../base/key.ts'
import { reasonOf } from '../base/reason.ts'
import { CallError } from '../client/client-call.ts'
import { DialError, isListening } from '../client/dial.ts'
import { withEndpoint } from '../client/endpoints.ts'
import type { ClientOptions, EtcdClient } from '../client/etcd-client.ts'
import { grantedTtls, listLeases } from '../client/lease-queries.ts'
import { isMemberFailure, isStaleLogin, isUnclassified } from '../client/retry-policy.ts'
import { currentRevision, FeedBreak, followRevisions } from '../client/revision-feed.ts'
import { watchOnce } from '../client/watch.ts'
import * as pb from '../codec/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/mvccpb.ts'
import * as standbypb from '../codec/standbypb.ts'
import type { HistoryHash } from '../mvcc/recent-hashes.ts'
import { STATUS } from '../rpc/status.ts'
import { wirePermission } from '../server/apply/apply-auth.ts'
import { errorText } from '../server/errors.ts'
import { EMPTY_REQUEST } from '../cli/actions/request.ts'
import type { Cluster } from '../mirror/cluster.ts'
import { downloadUsers } from '../mirror/users.ts'
import { withSourceFlagNames } from '../cli/source-flags.ts'
import { CallFailure, isRefusal, type Source, type StandbyCluster } from './ports.ts'

const { GET, ACTIVATE, DEACTIVATE } = pb.AlarmRequest_AlarmAction

export function sourceOver(client: Cluster, options: ClientOptions): Source {
  const alarm = async (request: pb.AlarmRequestInput): Promise<pb.AlarmResponse> => {
    const encoded = pb.encodeAlarmRequest({ alarm: pb.AlarmType.CORRUPT, ...request })
    return pb.decodeAlarmResponse(await client.call(pb.MaintenanceService.alarm.path, encoded))
  }
  const calls = withFailures('source', options, {
    position: async () => {
      const { alarms, header } = await alarm({ action: GET })
      const { clusterId, revision } = header ?? (await headerOf(client))
      return { clusterId, revision, fences: alarms.map(({ memberId }) => memberId) }
    },
    hasOwnSource: async () => {
      const { errors } = await statusOf(client)
      return errors.includes(errorText('standby')) || errors.includes(errorText('leases-held'))
    },
    revision: () => currentRevision(client),
    compactedRevision: (known) => compactedRevisionOf(client, known),
    leaseIds: () => listLeases(client),
    grantedTtls: (ids) => grantedTtls(client, ids),
    authMark: () => authMarkOf(client),
    users: async () => {
      const { enabled, revision: authRevision, users, roles } = await downloadUsers(client)
      const wireRoles = roles.map(({ name, permissions }) => {
        return { name, permissions: permissions.map(wirePermission) }
      })
      return { enabled, authRevision, users, roles: wireRoles }
    },
    hash: () => hashOf(client, 0),
    setFence: async (memberId, isRaised) => {
      await alarm({ action: isRaised ? ACTIVATE : DEACTIVATE, memberId })
    },
    runningEndpoints: (clusterId) => runningEndpoints(options, clusterId),
  } satisfies Omit<Source, 'follow'>)
  async function* follow(...[from, signal]: Parameters<Source['follow']>) {
    try {
      yield* followRevisions(client, from, { signal })
    } catch (error) {
      throw failureOf('source', options, error)
    }
  }
  return { ...calls, follow }
}

export function standbyOver(client: Cluster, options: ClientOptions): StandbyCluster {
  const rpc = standbypb.StandbyService
  const call = async ({ path }: { readonly path: string }, request: Uint8Array = EMPTY_REQUEST) =>
    standbypb.decodeStandbyStatus(await client.call(path, request))
  return withFailures<StandbyCluster>('standby', options, {
    status: (withLeases) => call(rpc.status, standbypb.encodeStatusRequest({ withLeases })),
    append: (request) => call(rpc.append, standbypb.encodeAppendRequest(request)),
    setUsers: (request) => call(rpc.setUsers, standbypb.encodeSetUsersRequest(request)),
    compact: (revision) => call(rpc.compact, standbypb.encodeCompactRequest({ revision })),
    prepare: () => call(rpc.prepare),
    promote: (request) => call(rpc.promote, standbypb.encodePromoteRequest(request)),
    releaseLeases: () => call(rpc.releaseLeases),
    clusterId: async () => (await headerOf(client)).clusterId,
    hash: (revision) => hashOf(client, revision),
    recordsAt: (revision) => recordsAt(client, revision),
    count: async (key, rangeEnd) => (await client.range({ key, rangeEnd, countOnly: true })).count,
    leaseOf: (key) => leaseOf(client, key),
  })
}

/** Makes every call name its cluster when it fails. */
function withFailures<Calls extends object>(
  side: 'source' | 'standby',
  options: ClientOptions,
  calls: Calls,
): Calls {
  const entries = Object.entries(calls) as [string, (...args: unknown[]) => Promise<unknown>][]
  const wrapped = entries.map(([name, call]) => [
    name,
    (...args: unknown[]) =>
      call(...args)
        .catch((error: unknown) => {
          // A certificate does not identify a call that arrived before authentication was enabled.
          if (isStaleLogin(error) && options.user === undefined) return call(...args)
          throw error
        })
        .catch((error: unknown) => {
          throw failureOf(side, options, error)
        }),
  ])
  return Object.fromEntries(wrapped) as Calls
}

function failureOf(side: 'source' | 'standby', { user }: ClientOptions, error: unknown): unknown {
  if (error instanceof DialError) {
    return new CallFailure(
      side,
      side === 'source' ? withSourceFlagNames(error.reason) : error.reason,
      true,
    )
  }
  if (!(error instanceof CallError)) return error
  const isTemporary =
    isMemberFailure(error) ||
    isUnclassified(error) ||
    (isStaleLogin(error) && user !== undefined) ||
    isRefusal(error, 'corrupt', 'no-space', 'too-many-requests', 'standby-moved') ||
    isRefusal(error, 'compacted', 'future', 'lease-not-found')
  return new CallFailure(side, error.message, isTemporary)
}

async function statusOf(client: EtcdClient): Promise<pb.StatusResponse> {
  return pb.decodeStatusResponse(
    await client.call(pb.MaintenanceService.status.path, EMPTY_REQUEST),
  )
}

export async function headerOf(client: EtcdClient): Promise<pb.ResponseHeader> {
  return (await statusOf(client)).header ?? pb.decodeResponseHeader(EMPTY_REQUEST)
}

/** Reads first, because etcd blocks its writers while a watch scans old revisions. */
async function compactedRevisionOf(client: Cluster, known: number): Promise<number> {
  const revision = Math.max(known, 1)
  try {
    await client.range({ key: ZERO_KEY, revision, countOnly: true, serializable: true })
    return known
  } catch (error) {
    if (!isRefusal(error, 'compacted')) throw error
  }
  // Progress notifications end the wait on a member that has not compacted yet.
  const watch = { key: ZERO_KEY, startRevision: revision, progressNotify: true }
  for await (const { response } of watchOnce(client, [watch])) {
    if (response.canceled || !response.created) return Math.max(known, response.compactRevision)
  }
  return known
}

async function authMarkOf(client: Cluster): ReturnType<Source['authMark']> {
  try {
    const response = await client.call(pb.AuthService.authStatus.path, EMPTY_REQUEST)
    const { enabled, authRevision } = pb.decodeAuthStatusResponse(response)
    return { enabled, authRevision: Math.max(authRevision, 1) }
  } catch (error) {
    if (error instanceof CallError && error.code === STATUS.UNIMPLEMENTED) return undefined
    throw error
  }
}

/** Has no time limit, because it reads the whole store. */
async function hashOf(client: Cluster, revision: number): Promise<HistoryHash> {
  const request = pb.encodeHashKVRequest({ revision })
  let encoded: Uint8Array = EMPTY_REQUEST
  for await (const message of client.stream(pb.MaintenanceService.hashKV.path, request)) {
    encoded = message
  }
  const { hash, compactRevision, hashRevision, header } = pb.decodeHashKVResponse(encoded)
  // Before 3.6, etcd reports only the current revision.
  return { hash, compactRevision, hashRevision: hashRevision || (header?.revision ?? 0) }
}

async function recordsAt(client: Cluster, revision: number): Promise<Uint8Array[] | undefined> {
  if (revision <= 1) return undefined
  const onOutage = (error: unknown): never => {
    throw error
  }
  try {
    for await (const batch of followRevisions(client, { revision: revision - 1 }, { onOutage })) {
      const [first] = batch.revisions
      if (first !== undefined) return first.changes.map(({ record }) => record)
    }
  } catch (error) {
    if (!(error instanceof FeedBreak)) throw error
  }
  return undefined
}

async function leaseOf(client: Cluster, key: Key): ReturnType<StandbyCluster['leaseOf']> {
  const [kv] = (await client.range({ key, rangeEnd: EMPTY_KEY, keysOnly: true })).kvs
  const id = kv === undefined ? 0n : decodeKeyValue(kv).lease
  if (id === 0n) return undefined
  const request = pb.encodeLeaseTimeToLiveRequest({ id, keys: true })
  const response = await client.call(pb.LeaseService.leaseTimeToLive.path, request)
  return { id, keys: pb.decodeLeaseTimeToLiveResponse(response).keys }
}

async function runningEndpoints(options: ClientOptions, clusterId: string): Promise<string[]> {
  const found = options.endpoints.map(async (endpoint) => {
    const isUp = isListening(endpoint, options.dialTimeoutMs)
    try {
      const header = await withEndpoint(options, endpoint, headerOf)
      return header.clusterId === clusterId ? [endpoint] : []
    } catch (error) {
      const isDialError = error instanceof DialError
      if (!(isDialError ? await isUp : isFromMember(error))) return []
      return [`${endpoint} (${isDialError ? withSourceFlagNames(error.reason) : reasonOf(error)})`]
    }
  })
  return (await Promise.all(found)).flat()
}

/** A proxy without a member behind it fails in its own words. A login without a leader times out. */
function isFromMember(error: unknown): boolean {
  return /^(etcdserver|auth|raft)\b|context deadline exceeded/.test(reasonOf(error))
}
