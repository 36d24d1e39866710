/** One instance of a service, as the key and the value that DNS answers from. */

import { createHash } from 'node:crypto'
import { decodeKeyValue } from '../codec/mvccpb.ts'
import { keyFromText, keyToBytes, type Key } from '../base/key.ts'
import { isBelow, joinNames, keyOfName, readHost, readHostName } from './dns-name.ts'
import { readEntry } from './service-entry.ts'
import { checkKeyOf, datacenterOfKey, homeKey, keyIn } from './service-keys.ts'

export const DEFAULT_ZONE = 'skydns.local'
/** What a zone says of itself, and names that stand for addresses, which `PTR` asks for. */
const NO_SERVICE = /^(ns|apex)\.dns(\.|$)|(^|\.)arpa$/

export interface ServiceInstance {
  /** `web` is `web.skydns.local` in DNS. */
  readonly service: string
  /** Tells apart the instances of a service. */
  readonly id: string
  /** An address, or the name of a host. */
  readonly host: string
  readonly port: number
  readonly priority?: number | undefined
  readonly weight?: number | undefined
  readonly text?: string | undefined
  /** The other data centre that it is in. */
  readonly datacenter?: string | undefined
}

/** All below a name, in a zone. */
export interface ServiceScope {
  /** Empty for every service of the zone. */
  readonly service: string
  /** Empty for all zones; names of services have theirs at the end then. */
  readonly zone: string
  /** Undefined for this one. */
  readonly datacenter?: string | undefined
}

/** As requests have it. */
export function rangeOfScope(scope: ServiceScope): { key: Key; rangeEnd: Key } {
  return rangeBelow(keyOfScope(scope))
}

/** Of what the checks of the same instances say. */
export function rangeOfChecks(scope: ServiceScope): { key: Key; rangeEnd: Key } {
  return rangeBelow(checkKeyOf(keyOfScope(scope)))
}

function keyOfScope({ service, zone, datacenter }: ServiceScope): string {
  const name = joinNames(service, zone)
  return keyIn(datacenter, keyOfName(readHostName(name) ?? name))
}

function rangeBelow(key: string): { key: Key; rangeEnd: Key } {
  // The character behind the slash ends the range.
  return { key: keyFromText(`${key}/`), rangeEnd: keyFromText(`${key}0`) }
}

/** Throws a sentence when no name can be made of it. */
export function keyOfInstance(service: string, id: string, zone: string): string {
  const name = readHostName(joinNames(labelOf(id), service, zone))
  if (name === undefined || id === '' || service === '') {
    throw new Error(
      `"${service}", "${id}" and "${zone}" make no name for DNS: use letters, digits, - and _, ` +
        'at most 63 between two dots',
    )
  }
  return keyOfName(name)
}

/** Any id becomes one label. A hash keeps ids apart that lose more than their dots. */
function labelOf(id: string): string {
  const label = readHostName(id.replaceAll('.', '-'))
  if (label !== undefined && !label.includes('.')) return label
  const hash = createHash('sha256').update(id).digest('hex').slice(0, 8)
  return `${id.replace(/\W/g, '-').slice(0, 54)}-${hash}`
}

/** What is undefined is left out. */
export function valueOfInstance(fields: Pick<ServiceInstance, 'host' | 'port' | 'weight'>): Buffer {
  return Buffer.from(JSON.stringify({ ...fields, host: readHost(fields.host) ?? fields.host }))
}

/** `10.0.0.1:80`, or the host alone when the port is not known. */
export function addressOf({ host, port }: Pick<ServiceInstance, 'host' | 'port'>): string {
  if (port === 0) return host
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** Undefined for a record that is no instance of a service in the zone. */
export function instanceOf(record: Uint8Array, givenZone: string): ServiceInstance | undefined {
  const { key, value } = decodeKeyValue(record)
  const storedKey = Buffer.from(keyToBytes(key)).toString()
  const datacenter = datacenterOfKey(storedKey)
  const text = homeKey(storedKey)
  const entry = readEntry(text, value, undefined)
  const zone = readHostName(givenZone) ?? givenZone
  const [id = '', ...labels] = text
    .split('/')
    .filter((part) => part !== '')
    .slice(1)
    .toReversed()
  const name = readHostName(labels.join('.'))
  // DNS never finds a key whose name has capitals, blanks or dots between two slashes.
  if (name === undefined || !text.startsWith(`${keyOfName(name)}/`)) return undefined
  if (entry === undefined || entry.host === '' || name === zone || !isBelow(name, zone))
    return undefined
  const { host, port, priority } = entry
  const serviceName = zone === '' ? name : name.slice(0, -zone.length - 1)
  if (NO_SERVICE.test(serviceName)) return undefined
  return {
    ...{ service: serviceName, id: id.toLowerCase(), host, port, priority },
    ...(entry.weight !== 0 && { weight: entry.weight }),
    ...(entry.text !== '' && { text: entry.text }),
    ...(datacenter !== undefined && { datacenter }),
  }
}
