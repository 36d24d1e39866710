/**
 * Whether URLs lead to the same places. As in etcd, a member may be listed by its name and advertise
 * its address, or the reverse: names are resolved, and then compared.
 */

import { lookup } from 'node:dns/promises'
import { isIPv6 } from 'node:net'
import type { Logger } from '../../base/ports.ts'
import { comparableUrl, hasName, hostOf } from '../../config/server-url.ts'
import { delay } from '../turn.ts'

/** The addresses of a host; none when it is not known. Never rejects. */
export type ResolveHost = (host: string) => Promise<readonly string[]>

/** A name may be told to the name service only when its container has started: so long as in etcd. */
const LOOKUPS_MAX = 30
const LOOKUP_PAUSE_MS = 1000

export async function leadToSame(
  left: readonly string[],
  right: readonly string[],
  resolve: ResolveHost,
): Promise<boolean> {
  if (sorted(left) === sorted(right)) return true
  if (left.length !== right.length || ![...left, ...right].some(hasName)) return false
  const [here, there] = await Promise.all([placesOf(left, resolve), placesOf(right, resolve)])
  return haveCounterparts(here, there) && haveCounterparts(there, here)
}

/** As far as the name service knows now. */
export async function lookUpHost(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch(() => [])
  return found.map(({ address }) => address)
}

export function patientLookup(logger: Logger): ResolveHost {
  return async (host) => {
    for (let tries = 1; ; tries++) {
      const addresses = await lookUpHost(host)
      if (addresses.length > 0 || tries === LOOKUPS_MAX) return addresses
      logger.warn('the host of a peer URL is not known yet', { host })
      await delay(LOOKUP_PAUSE_MS)
    }
  }
}

function sorted(urls: readonly string[]): string {
  return urls.map(comparableUrl).toSorted().join()
}

function haveCounterparts(
  urls: readonly (readonly string[])[],
  others: readonly (readonly string[])[],
): boolean {
  return urls.every((places) => others.some((other) => places.some((one) => other.includes(one))))
}

/** For each URL all the ways to write it with an address. */
function placesOf(
  urls: readonly string[],
  resolve: ResolveHost,
): Promise<readonly (readonly string[])[]> {
  return Promise.all(
    urls.map(async (url) => {
      const written = comparableUrl(url)
      if (!hasName(url)) return [written]
      const host = hostOf(url)
      const addresses = await resolve(host)
      return [written, ...addresses.map((address) => withHost(written, host, address))]
    }),
  )
}

function withHost(url: string, host: string, address: string): string {
  return url.replace(`//${host}:`, isIPv6(address) ? `//[${address}]:` : `//${address}:`)
}
