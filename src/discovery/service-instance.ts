/** One instance of a service, as the key and the value that DNS answers from. */

import { decodeKeyValue } from '../codec/mvccpb.ts'
import { keyFromText, keyToBytes, type Key } from '../base/key.ts'
import { isBelow, joinNames, keyOfName, nameOfKey, readName } from './dns-name.ts'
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
  return keyIn(datacenter, keyOfName(joinNames(service, zone)))
}

function rangeBelow(key: string): { key: Key; rangeEnd: Key } {
  // The character behind the slash ends the range.
  return { key: keyFromText(`${key}/`), rangeEnd: keyFromText(`${key}0`) }
}

/** Throws a sentence when no name can be made of it. */
export function keyOfInstance(service: string, id: string, zone: string): string {
  // A host's name has dots, and this is to be one label.
  const name = readName(`${id.replaceAll('.', '-')}.${service}.${zone}`)
  if (name === undefined || /\s/.test(name)) {
    throw new Error(`"${service}", "${id}" and "${zone}" make no name for DNS`)
  }
  return keyOfName(name)
}

/** What is undefined is left out. */
export function valueOfInstance(fields: Pick<ServiceInstance, 'host' | 'port' | 'weight'>): Buffer {
  return Buffer.from(JSON.stringify(fields))
}

/** `10.0.0.1:80`, or the host alone when the port is not known. */
export function addressOf({ host, port }: Pick<ServiceInstance, 'host' | 'port'>): string {
  if (port === 0) return host
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** Undefined for a record that is no instance of a service in the zone. */
export function instanceOf(record: Uint8Array, zone: string): ServiceInstance | undefined {
  const { key, value } = decodeKeyValue(record)
  const storedKey = Buffer.from(keyToBytes(key)).toString()
  const datacenter = datacenterOfKey(storedKey)
  const text = homeKey(storedKey)
  const name = nameOfKey(text)
  const entry = readEntry(text, value, undefined)
  if (name === undefined || entry === undefined || !isBelow(name, zone)) return undefined
  const inZone = zone === '' ? name : name.slice(0, -zone.length - 1)
  const [id = '', ...service] = inZone.split('.')
  if (service.length === 0 || entry.host === '') return undefined
  const { host, port, priority } = entry
  const serviceName = service.join('.')
  if (NO_SERVICE.test(serviceName)) return undefined
  return {
    ...{ service: serviceName, id, host, port, priority },
    ...(entry.weight !== 0 && { weight: entry.weight }),
    ...(entry.text !== '' && { text: entry.text }),
    ...(datacenter !== undefined && { datacenter }),
  }
}
