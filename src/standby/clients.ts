/** The source and the standby, over gRPC. */

import { createHash } from 'node:crypto'
import { connect } from 'node:net'
import { setTimeout as elapse } from 'node:timers/promises'
import { downloadSnapshot } from '../backup/snapshot-download.ts'
import { withTemporaryFile } from '../backup/temporary-file.ts'
import { ZERO_KEY, type Key } from '../base/key.ts'
import { NO_PROGRESS, type ProgressPort } from '../base/progress.ts'
import { reasonOf } from '../base/reason.ts'
import { CallError, hasCode } from '../client/client-call.ts'
import { DialError, placeOf } from '../client/dial.ts'
import { withEndpoint } from '../client/endpoints.ts'
import type { ClientOptions, EtcdClient } from '../client/etcd-client.ts'
import { keyPages } from '../client/key-pages.ts'
import { grantedTtls, listLeases } from '../client/lease-queries.ts'
import { isRefusal } from '../client/refusals.ts'
import { isStaleLogin } from '../client/retry-policy.ts'
import { currentRevision, followRevisions } from '../client/revision-feed.ts'
import { standbyPhaseOf } from '../client/standby-phase.ts'
import { watchOnce } from '../client/watch.ts'
import { AlarmRequest_AlarmAction, AlarmType } from '../codec/etcdserverpb.ts'
import { decodeKeyValue, encodeKeyValue } from '../codec/mvccpb.ts'
import { StandbyService } from '../codec/standbypb.ts'
import type { HistoryHash } from '../mvcc/recent-hashes.ts'
import { STATUS } from '../rpc/status.ts'
import { usersIn } from '../server/etcd-files/snapshot-users.ts'
import {
  CallFailure,
  type Probe,
  type Source,
  type StandbyCluster,
  type StandbyPorts,
} from './ports.ts'

const { GET, ACTIVATE, DEACTIVATE } = AlarmRequest_AlarmAction
const alarm = AlarmType.CORRUPT

export const REAL_TIME: Pick<StandbyPorts, 'sleep' | 'nowMs'> = {
  sleep: (ms, signal) => elapse(ms, undefined, { signal }).catch(() => undefined),
  nowMs: () => performance.now(),
}

/** Snapshots pass through `folder`, which defaults to the system's temporary one. */
export function sourceOver(client: EtcdClient, options: ClientOptions, folder?: string): Source {
  const { endpoints, callTimeoutMs: timeoutMs } = options
  const position: Source['position'] = async () => {
    const { alarms, header } = await client.maintenance.alarm({ alarm, action: GET })
    const { clusterId, revision } = header ?? (await headerOf(client))
    return { clusterId, revision, fences: alarms.map(({ memberId }) => memberId) }
  }
  const calls = withFailures<Omit<Source, 'follow' | 'endpoints'>>('source', {
    position,
    urls: () => sourceUrls(client, options),
    hasOwnSource: async () => standbyPhaseOf(await client.maintenance.status({})) !== undefined,
    revision: () => currentRevision(client),
    compactedRevision: (known) => compactedRevisionOf(client, known),
    leaseIds: () => listLeases(client),
    grantedTtls: (ids) => grantedTtls(client, ids),
    authMark: () => authMarkOf(client),
    users: (signal) =>
      withTemporaryFile(async (file) => {
        // A member that lags would send outdated users.
        await position()
        await downloadSnapshot(client, file, abortingOn(signal))
        return usersIn(file)
      }, folder),
    hash: (revision) => hashOf(client, revision),
    keysDigest: (revision) => keysDigestOf(client, revision),
    setFence: async (memberId, isRaised) => {
      const action = isRaised ? ACTIVATE : DEACTIVATE
      await client.maintenance.alarm({ alarm, action, memberId }, { timeoutMs })
    },
    probe: (url) => probe(options, url),
  })
  const onOutage = (error: unknown): never => {
    throw error
  }
  async function* follow(...[from, signal]: Parameters<Source['follow']>) {
    try {
      yield* followRevisions(client, from, { signal, onOutage })
    } catch (error) {
      throw failureOf('source', error)
    }
  }
  return { ...calls, endpoints, follow }
}

/** `spare` has another login, and replaces `client` once the standby refuses its password. */
export function standbyOver(client: EtcdClient, spare?: EtcdClient): StandbyCluster {
  const rpc = () => client.service(StandbyService)
  const calls: StandbyCluster = {
    status: (request = {}) => rpc().status(request),
    append: (request) => rpc().append(request),
    setUsers: (request) => rpc().setUsers(request),
    compact: (revision) => rpc().compact({ revision }),
    prepare: () => rpc().prepare({}),
    promote: (request) => rpc().promote(request),
    releaseLeases: () => rpc().releaseLeases({}),
    clusterId: async () => (await headerOf(client)).clusterId,
    hash: (revision) => hashOf(client, revision),
    keysDigest: (revision) => keysDigestOf(client, revision),
    count: async (key, rangeEnd) =>
      (await client.kv.range({ key, rangeEnd, countOnly: true })).count,
    leaseOf: (key) => leaseOf(client, key),
  }
  return withFailures('standby', calls, (error) => {
    if (spare === undefined || !isRefusal(error, 'auth-failed')) return false
    client = spare
    return true
  })
}

/** Makes every call name its cluster when it fails. A call runs again if `recovers` returns true. */
function withFailures<Calls extends object>(
  side: 'source' | 'standby',
  calls: Calls,
  recovers: (error: unknown) => boolean = () => false,
): Calls {
  const entries = Object.entries(calls) as [string, (...args: unknown[]) => Promise<unknown>][]
  const wrapped = entries.map(([name, call]) => [
    name,
    (...args: unknown[]) =>
      call(...args)
        .catch((error: unknown) => {
          // A certificate does not identify a call that arrived before authentication was enabled.
          if (isStaleLogin(error) || recovers(error)) return call(...args)
          throw error
        })
        .catch((error: unknown) => {
          throw failureOf(side, error)
        }),
  ])
  return Object.fromEntries(wrapped) as Calls
}

function failureOf(side: 'source' | 'standby', error: unknown): unknown {
  if (error instanceof DialError) return new CallFailure(side, error.reason)
  if (!(error instanceof CallError)) return error
  const { message, code, renewsLogin } = error
  return Object.assign(new CallFailure(side, message, code), { renewsLogin })
}

export async function sourceUrls(client: EtcdClient, options: ClientOptions): Promise<string[]> {
  const { members } = await client.cluster.memberList({})
  return [...new Set([...options.endpoints, ...members.flatMap(({ clientUrls }) => clientUrls)])]
}

/** Ends a download at its next piece once `signal` aborts. */
export function abortingOn(signal: AbortSignal): ProgressPort {
  return { ...NO_PROGRESS, add: () => signal.throwIfAborted() }
}

async function headerOf(client: EtcdClient): Promise<{ clusterId: string; revision: number }> {
  return (await client.maintenance.status({})).header ?? { clusterId: '', revision: 0 }
}

/** Reads first, because etcd blocks its writers while a watch scans old revisions. */
async function compactedRevisionOf(client: EtcdClient, known: number): Promise<number> {
  const revision = Math.max(known, 1)
  try {
    await client.kv.range({ key: ZERO_KEY, revision, countOnly: true, serializable: true })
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

async function authMarkOf(client: EtcdClient): ReturnType<Source['authMark']> {
  try {
    const { enabled, authRevision } = await client.auth.authStatus({})
    return { enabled, revision: Math.max(authRevision, 1) }
  } catch (error) {
    if (hasCode(error, STATUS.UNIMPLEMENTED)) return undefined
    throw error
  }
}

/** Has no time limit, because it reads the whole store. */
async function hashOf(client: EtcdClient, revision: number): Promise<HistoryHash> {
  const { header, ...found } = await client.maintenance.hashKV({ revision }, {})
  // Before 3.6, etcd reports only the current revision.
  return { ...found, hashRevision: found.hashRevision || revision || (header?.revision ?? 0) }
}

async function keysDigestOf(client: EtcdClient, revision: number): Promise<string> {
  const digest = createHash('sha256')
  for await (const page of keyPages(client.kv, { key: ZERO_KEY, rangeEnd: ZERO_KEY }, revision)) {
    for (const kv of page) digest.update(encodeKeyValue(kv))
  }
  return digest.digest('hex')
}

async function leaseOf(client: EtcdClient, key: Key): ReturnType<StandbyCluster['leaseOf']> {
  const [kv] = (await client.kv.range({ key, keysOnly: true })).kvs
  const id = kv === undefined ? 0n : decodeKeyValue(kv).lease
  if (id === 0n) return undefined
  return { id, keys: (await client.lease.leaseTimeToLive({ id, keys: true })).keys }
}

async function probe(options: ClientOptions, url: string): Promise<Probe> {
  if (!(await acceptsConnections(url, options.dialTimeoutMs))) return { port: 'closed' }
  try {
    return { port: 'serving', clusterId: (await withEndpoint(options, url, headerOf)).clusterId }
  } catch (error) {
    return { port: 'open', reason: error instanceof DialError ? error.reason : reasonOf(error) }
  }
}

function acceptsConnections(endpoint: string, timeout: number): Promise<boolean> {
  const { url, socketPath: path } = placeOf(endpoint, false)
  const { protocol, hostname, port } = new URL(url)
  const host = hostname.replace(/^\[|\]$/g, '')
  const tcp = { host, port: Number(port || (protocol === 'https:' ? 443 : 80)) }
  const socket = connect({ ...(path === undefined ? tcp : { path }), timeout })
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true))
    for (const event of ['error', 'timeout']) socket.on(event, () => resolve(false))
  }).finally(() => socket.destroy())
}
