/** Lists the service instances that DNS serves, and the failing and recently removed ones. */

import type { ServiceState, ServicesResponse } from '../api-types.ts'
import { endOfPrefix, prefixRange, rangeEnd, rangeStart } from '../../base/key-range.ts'
import type { Key } from '../../base/key.ts'
import type { LeaseTable } from '../../lease/lease-table.ts'
import { decodeKeyValue, leaseOf, type EncodedKeyValue } from '../../mvcc/kv.ts'
import type { Store } from '../../mvcc/store.ts'
import type { Yield } from '../../server/reads/sliced-reads.ts'
import { readCheck, type CheckResult } from '../../discovery/check-results.ts'
import type { Datacenter } from '../../discovery/datacenters.ts'
import { SERVICE_PREFIX } from '../../discovery/dns-name.ts'
import { instanceOf, type ServiceInstance } from '../../discovery/service-instance.ts'
import {
  checkKeyOf,
  COPIES,
  datacenterOfKey,
  homeKey,
  keyIn,
} from '../../discovery/service-keys.ts'
import type { RevisionTimes } from './key-history.ts'
import { base64 } from './prefix.ts'
import type { ResponseRoom } from './response-room.ts'
import { invalidArgument, type ConsoleRequest } from './console-request.ts'

const INSTANCES = 1000
/** The number of recent changes to scan for removed instances. */
const CHANGES = 100
/** Records per slice; fewer if they are long. */
const SLICE_RECORDS = 100
const SLICE_BYTES = 256 * 1024
/** The most check results to scan for failures. */
const CHECKS_MAX = 20_000
const CRITICAL = Buffer.from('"critical"')

export interface ServiceViewPorts {
  readonly store: Store
  readonly times: RevisionTimes
  readonly leases: Pick<LeaseTable, 'get'>
  /** The data centres whose services the caller may read. */
  readonly datacenters: readonly Datacenter[]
  /** Whether the caller may read check results. */
  readonly showsChecks: boolean
  readonly room: ResponseRoom
}

export async function viewServices(
  ports: ServiceViewPorts,
  request: ConsoleRequest,
  yieldTurn: Yield,
): Promise<ServicesResponse> {
  const prefix = request.key('prefix')
  if (!prefix.startsWith(SERVICE_PREFIX) && !prefix.startsWith(COPIES)) {
    throw invalidArgument(`prefix must start with ${SERVICE_PREFIX} or ${COPIES}`)
  }
  const { store } = ports
  // A client that watches from this revision misses no change made between the slices.
  const revision = store.currentRevision
  const removed = removedBelow(ports, prefix)
  const instances: ServiceState[] = []
  const end = endOfPrefix(prefix)
  let start: Key | undefined = prefix
  while (start !== undefined && instances.length < INSTANCES) {
    const versions = store.versionsAt(start, end, store.currentRevision, SLICE_RECORDS)
    start = undefined
    let bytes = 0
    for (const { key, modRevision, createRevision } of versions) {
      const record = store.record(modRevision)
      instances.push(...stateIn(ports, key, record, createRevision))
      bytes += record.length
      start = `${key}\0` as Key
      if (bytes >= SLICE_BYTES || instances.length === INSTANCES) break
    }
    if (start !== undefined) await yieldTurn()
  }
  const more =
    start !== undefined && store.versionsAt(start, end, store.currentRevision, 1).length > 0
  const failing = ports.showsChecks ? await failingBelow(ports, prefix, yieldTurn) : []
  const failingKeys = new Set(failing.map(({ key }) => key))
  return {
    revision,
    instances,
    more,
    failing,
    removed: removed.filter(({ key }) => !failingKeys.has(key)),
    datacenters: ports.datacenters.map(({ name, lagSeconds }) => ({ name, lagSeconds })),
  }
}

/** Returns the unregistered instances whose health check is critical. */
async function failingBelow(
  { store, room }: ServiceViewPorts,
  prefix: Key,
  yieldTurn: Yield,
): Promise<ServiceState[]> {
  const failing: ServiceState[] = []
  const range = prefixRange(checkKeyOf(prefix) as Key)
  let start = rangeStart(range)
  for (let seen = 0; seen < CHECKS_MAX; seen += SLICE_RECORDS) {
    const { currentRevision } = store
    const versions = store.versionsAt(start, rangeEnd(range), currentRevision, SLICE_RECORDS)
    for (const { key: checkKey, modRevision } of versions) {
      start = `${checkKey}\0` as Key
      const record = store.record(modRevision)
      // Most checks pass, and need not be decoded.
      if (!Buffer.from(record.buffer, record.byteOffset, record.length).includes(CRITICAL)) continue
      const key = keyIn(datacenterOfKey(checkKey), homeKey(checkKey)) as Key
      const check = readCheck(decodeKeyValue(record).value)
      const instance = instanceOf(record, '')
      if (check?.status !== 'critical' || instance === undefined || exists(store, key)) continue
      room.take(record.length)
      const time = Date.parse(check.since) || null
      failing.push({ ...shownFields(key, instance), time, leaseSeconds: null, check })
      if (failing.length === INSTANCES) return failing
    }
    if (versions.length < SLICE_RECORDS) break
    await yieldTurn()
  }
  return failing
}

function exists(store: Store, key: Key): boolean {
  return store.versionsAt(key, `${key}\0` as Key, store.currentRevision, 1).length > 0
}

function checkOf({ store, showsChecks }: ServiceViewPorts, key: Key): CheckResult | undefined {
  if (!showsChecks) return undefined
  const checkKey = checkKeyOf(key) as Key
  const [version] = store.versionsAt(checkKey, `${checkKey}\0` as Key, store.currentRevision, 1)
  return version && readCheck(decodeKeyValue(store.record(version.modRevision)).value)
}

/** Newest first. */
function removedBelow(ports: ServiceViewPorts, prefix: Key): ServiceState[] {
  const { store } = ports
  const seen = new Set<Key>()
  return store.newestChanges(prefixRange(prefix), CHANGES).flatMap((change) => {
    const { key, main, version, previous } = change
    const isNewest = !seen.has(key)
    seen.add(key)
    if (!isNewest || version !== 0 || previous === undefined) return []
    return stateIn(ports, key, store.record(previous), main)
  })
}

/** Returns an empty list if the record is not a service instance. */
function stateIn(
  ports: ServiceViewPorts,
  key: Key,
  record: EncodedKeyValue,
  sinceRevision: number,
): ServiceState[] {
  const instance = instanceOf(record, '')
  if (instance === undefined) return []
  ports.room.take(record.length)
  const time = ports.times.timeOf(sinceRevision) ?? null
  const leaseSeconds = ports.leases.get(leaseOf(record))?.ttl ?? null
  const check = checkOf(ports, key)
  const state = { ...shownFields(key, instance), time, leaseSeconds }
  return [check === undefined ? state : { ...state, check }]
}

function shownFields(
  key: Key,
  { service, id, host, port, tags, meta }: ServiceInstance,
): Omit<ServiceState, 'time' | 'leaseSeconds'> {
  return { key: base64(key), service, id, host, port, tags, meta }
}
