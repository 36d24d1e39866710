/** Lists service instances for clients: from this data centre, another one, or all. */

import { keyFromText, ZERO_KEY } from '../base/key.ts'
import { endOfPrefix } from '../base/key-range.ts'
import type { RangeRequestInput, RangeResponse } from '../codec/generated/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/generated/mvccpb.ts'
import { STATUS } from '../rpc/status.ts'
import { readCheck, type CheckResult } from './check-results.ts'
import { ALL_DATACENTERS, datacentersIn, POSITION_PREFIX, type Datacenter } from './datacenters.ts'
import { joinNames } from './dns-name.ts'
import {
  instanceOf,
  rangeOfChecks,
  rangeOfScope,
  type ServiceInstance,
  type ServiceScope,
} from './service-instance.ts'
import { havingTags, type Tagged } from './service-tags.ts'

/** Reads with the caller's permissions. */
export type ReadRange = (request: RangeRequestInput) => Promise<RangeResponse>

export interface ServiceListing {
  readonly revision: number
  /** Nearest first. Present when other data centres were requested. */
  readonly datacenters?: readonly Datacenter[]
  readonly instances: readonly CheckedInstance[]
  /** Instances that are unlisted because their check fails. */
  readonly failing: readonly CheckedInstance[]
}

export interface CheckedInstance extends ServiceInstance {
  readonly check?: CheckResult
}

/** No services are copied from that data centre. */
export class UnknownDatacenterError extends Error {
  override readonly name = 'UnknownDatacenterError'
}

/** The scopes to search, starting with this data centre's. */
export interface FoundScopes {
  readonly scopes: readonly ServiceScope[]
  readonly datacenters?: readonly Datacenter[]
}

/** `isOwn` is called for a data centre name that matches no copy. */
export async function findScopes(
  read: ReadRange,
  scope: ServiceScope,
  nowMs: number,
  isOwn: (datacenter: string) => Promise<boolean> = async () => false,
): Promise<FoundScopes> {
  const { service, zone, datacenter: wanted } = scope
  const own = { service, zone }
  if (wanted === undefined) return { scopes: [own] }
  const key = keyFromText(POSITION_PREFIX)
  const { kvs } = await read({ key, rangeEnd: endOfPrefix(key) ?? ZERO_KEY })
  const all = datacentersIn(
    kvs.map((record) => decodeKeyValue(record).value),
    nowMs,
  )
  const isAll = wanted === ALL_DATACENTERS
  const datacenters = isAll ? all : all.filter(({ name }) => name === wanted)
  if (!isAll && datacenters.length === 0) {
    if (await isOwn(wanted)) return { scopes: [own] }
    const names = all.map(({ name }) => name).join(', ') || 'none'
    throw new UnknownDatacenterError(`no services are copied from "${wanted}"; known: ${names}`)
  }
  const others = datacenters.map(({ name: datacenter }) => ({ ...scope, datacenter }))
  return { scopes: isAll ? [own, ...others] : others, datacenters }
}

export async function listServices(
  read: ReadRange,
  { scopes, datacenters }: FoundScopes,
  wanted: Tagged,
): Promise<ServiceListing> {
  let revision = 0
  const instances: CheckedInstance[] = []
  const failing: CheckedInstance[] = []
  for (const scope of scopes) {
    // Read every scope at the same revision, so that a watch can continue from it.
    const { header, kvs } = await read({ ...rangeOfScope(scope), revision })
    revision ||= header?.revision ?? 0
    const found = kvs.flatMap((record) => instanceOf(record, scope.zone) ?? [])
    const checked = await readChecked(read, scope, revision)
    const checks = new Map(checked.map((one) => [nameOf(one), one.check]))
    for (const one of found) {
      const check = checks.get(nameOf(one))
      instances.push(check === undefined ? one : { ...one, check })
      checks.delete(nameOf(one))
    }
    failing.push(...checked.filter((one) => checks.has(nameOf(one)) && isCritical(one)))
  }
  const isWanted = havingTags(wanted)
  return {
    revision,
    ...(datacenters && { datacenters }),
    instances: instances.filter(isWanted),
    failing: failing.filter(isWanted),
  }
}

/** Returns every instance that has a check result. */
async function readChecked(
  read: ReadRange,
  scope: ServiceScope,
  revision: number,
): Promise<readonly CheckedInstance[]> {
  const { kvs } = await read({ ...rangeOfChecks(scope), revision }).catch((error: unknown) => {
    // A user who may read services but not checks sees the instances without their results.
    if (isDenied(error)) return { kvs: [] }
    throw error
  })
  return kvs.flatMap((record) => {
    const instance = instanceOf(record, scope.zone)
    const check = readCheck(decodeKeyValue(record).value)
    return instance === undefined || check === undefined ? [] : [{ ...instance, check }]
  })
}

function isDenied(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === STATUS.PERMISSION_DENIED
}

function isCritical({ check }: CheckedInstance): boolean {
  return check?.status === 'critical'
}

function nameOf({ service, id }: ServiceInstance): string {
  return joinNames(id, service)
}
