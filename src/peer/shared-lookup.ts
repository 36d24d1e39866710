/**
 * Finds the addresses of a name with the system's resolver, as `net.connect` does. Nothing can
 * interrupt that, and libuv runs only a few lookups at once. So all dials of a name share one, or a
 * name that gets no response would soon hold up all others.
 */

import dns, { type LookupAddress } from 'node:dns'

const running = new Map<string, Promise<readonly LookupAddress[]>>()

export function sharedLookup(host: string): Promise<readonly LookupAddress[]> {
  const lookup = running.get(host) ?? lookUp(host).finally(() => running.delete(host))
  running.set(host, lookup)
  return lookup
}

function lookUp(host: string): Promise<readonly LookupAddress[]> {
  const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG
  return new Promise((resolve, reject) => {
    dns.lookup(host, { all: true, hints }, (error, found) => {
      if (error) reject(error)
      else resolve(found)
    })
  })
}
