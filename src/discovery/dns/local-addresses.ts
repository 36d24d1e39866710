/** The addresses of this machine at which a DNS client may ask a wildcard listener. */

import { getServers } from 'node:dns'
import { readFileSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'

/**
 * 127.0.0.2 to 127.0.0.9, the extra loopback addresses that people are most likely to use. Linux
 * treats all of 127.0.0.0/8 as local, but lists only 127.0.0.1.
 */
const LOOPBACK_ALIASES = Array.from({ length: 8 }, (_, i) => `127.0.0.${i + 2}`)
const LOOPBACK_ADDRESSES_MAX = 256

/** Throws when the system does not list its interfaces. */
export function localAddresses(port: number): ReadonlySet<string> {
  const listed = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.map(({ address, scopeid }) => (scopeid ? `${address}%${name}` : address)),
  )
  const nameServers = getServers().filter((one) => isIPv4(one) && one.startsWith('127.'))
  const loopback = new Set([...LOOPBACK_ALIASES, ...nameServers, ...loopbackInUse(port)])
  return new Set([...listed, ...[...loopback].slice(0, LOOPBACK_ADDRESSES_MAX)])
}

/**
 * The loopback addresses that UDP sockets are connected or bound to at this port. Resolvers connect
 * their socket, so Linux shows the address that a local one has asked: 0200007F:0035 is
 * 127.0.0.2:53.
 */
function loopbackInUse(port: number): string[] {
  const pattern = new RegExp(`([0-9A-F]{6}7F):${port.toString(16).padStart(4, '0')} `, 'gi')
  return ['/proc/net/udp', '/proc/net/udp6'].flatMap((path) =>
    Array.from(readIfPresent(path).matchAll(pattern), ([, hex = '']) =>
      Buffer.from(hex, 'hex').toReversed().join('.'),
    ),
  )
}

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}
