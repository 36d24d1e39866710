/**
 * Follows entries whose host is a name. A CNAME must be the only record of its name, because a
 * resolver that has cached one applies it to every question. So a name is an alias only if it has
 * nothing else to offer. Any other name gets the addresses of its hosts as its own.
 */

import { isBelow, joinNames } from '../dns-name.ts'
import type { ServiceDirectory } from '../service-directory.ts'
import type { ServiceEntry } from '../service-entry.ts'

export type HostWithTtl = Pick<ServiceEntry, 'host' | 'kind' | 'ttl'>

/** The longest chain of host names to follow. */
export const CHAIN_MAX = 8
/**
 * Matches the names of reverse lookups and of RFC 2782 services. An entry's host there is the
 * target of a PTR or SRV record, so such a name is never an alias.
 */
const POINTER_NAME = /(^|\.)(_tcp\.|_udp\.|(in-addr|ip6)\.arpa$)/

/** A zone cannot be an alias, because it has an SOA record. */
export function mayBeAlias(name: string, zone: string): boolean {
  return name !== zone && !POINTER_NAME.test(name)
}

/**
 * Returns the alias target if all entries have the same host name, and none has a port or accepts
 * mail.
 */
export function aliasIn(entries: readonly ServiceEntry[]): HostWithTtl | undefined {
  return entries.some(({ port, isMail }) => port !== 0 || isMail) ? undefined : onlyHost(entries)
}

function onlyHost(entries: readonly ServiceEntry[]): HostWithTtl | undefined {
  const host = entries[0]?.host
  if (host === undefined || entries.some((one) => one.kind !== 'name' || one.host !== host)) {
    return undefined
  }
  return { host, kind: 'name', ttl: Math.min(...entries.map(({ ttl }) => ttl)) }
}

export class NamedHosts {
  readonly #directory: ServiceDirectory

  constructor(directory: ServiceDirectory) {
    this.#directory = directory
  }

  /**
   * Returns the entries that give a name its addresses. A zone may have its own, below apex.dns.
   */
  entriesOf(name: string): readonly ServiceEntry[] | undefined {
    const isZone = this.#directory.zoneOf(name) === name
    const apex = isZone ? this.#directory.ownBelow(joinNames('apex.dns', name)) : undefined
    return apex ?? this.#directory.below(name)
  }

  /** Replaces each name in our zones by its hosts. The names that remain are outside them. */
  flattened(entries: readonly HostWithTtl[]): HostWithTtl[] {
    const found: HostWithTtl[] = []
    const seen = new Set<string>()
    let level = entries
    for (let depth = 0; depth <= CHAIN_MAX; depth++) {
      level = level.flatMap((entry) => {
        const { kind, host, ttl } = entry
        if (kind === 'text' || seen.has(host)) return []
        if (kind === 'name') seen.add(host)
        if (kind === 'name' && this.#isOurs(host)) {
          return (this.entriesOf(host) ?? []).map((one) => ({
            ...one,
            ttl: Math.min(ttl, one.ttl),
          }))
        }
        found.push(entry)
        return []
      })
    }
    return found
  }

  /**
   * Follows a chain of aliases in our zones, and returns its last name with the lowest TTL on the
   * way. The target of an SRV or MX record must not be an alias.
   */
  canonical(given: string, givenTtl: number): Pick<HostWithTtl, 'host' | 'ttl'> {
    let [host, ttl] = [given, givenTtl]
    for (let depth = 0; depth < CHAIN_MAX && this.#isOurs(host); depth++) {
      const next = onlyHost(this.entriesOf(host) ?? [])
      if (next === undefined || isBelow(next.host, host)) break
      host = next.host
      ttl = Math.min(ttl, next.ttl)
    }
    return { host, ttl }
  }

  #isOurs(name: string): boolean {
    return this.#directory.zoneOf(name) !== undefined
  }
}
