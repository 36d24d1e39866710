/**
 * Names of DNS and the keys behind them, as SkyDNS has laid them out and CoreDNS, external-dns and
 * others read and write them: the labels in reverse.
 *
 *     web.skydns.local   ↔   /skydns/local/skydns/web
 *
 * A name is in lower case and has no dot at its end. That of the root is empty.
 */

import { isIP } from 'node:net'

export const SERVICE_PREFIX = '/skydns/'
const NAME_MAX = 253
const LABEL = /^[^\0./]{1,63}$/

/** `text` as a question or a record has it. Undefined when no answer can carry it. */
export function readName(text: string): string | undefined {
  const name = (text.endsWith('.') ? text.slice(0, -1) : text).toLowerCase()
  if (name === '') return name
  if (Buffer.byteLength(name) > NAME_MAX) return undefined
  const isValid = name
    .split('.')
    .every((label) => LABEL.test(label) && Buffer.byteLength(label) < 64)
  return isValid ? name : undefined
}

/** Whether others can reach something there: an address, or a name as hosts have them. */
export function isHost(text: string): boolean {
  return isIP(text) !== 0 || (text !== '' && !/\s/.test(text) && readName(text) !== undefined)
}

export function keyOfName(name: string): string {
  return name === ''
    ? SERVICE_PREFIX.slice(0, -1)
    : SERVICE_PREFIX + name.split('.').toReversed().join('/')
}

/** Undefined for a key that stands for no name. */
export function nameOfKey(key: string): string | undefined {
  const labels = key.slice(SERVICE_PREFIX.length).split('/')
  return readName(
    labels
      .filter((label) => label !== '')
      .toReversed()
      .join('.'),
  )
}

/** `name` itself is below it too. */
export function isBelow(name: string, zone: string): boolean {
  return zone === '' || name === zone || name.endsWith(`.${zone}`)
}

/** The innermost of the zones that `name` is in. */
export function zoneOf(name: string, zones: readonly string[]): string | undefined {
  let found: string | undefined
  for (const zone of zones) {
    if (isBelow(name, zone) && zone.length >= (found ?? '').length) found = zone
  }
  return found
}

/** What stands before the innermost of the zones that `name` is in, and that zone. */
export function splitName(
  name: string,
  zones: readonly string[],
): readonly [inner: string, zone: string | undefined] {
  const zone = zoneOf(name, zones)
  if (zone === undefined || zone === '') return [name, zone]
  return [name.slice(0, -zone.length - 1), zone]
}

/** Parts that are empty are left out. */
export function joinNames(...parts: readonly (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined && part !== '').join('.')
}
