/**
 * Looks up a peer's name, and falls back on its last addresses, so that members can reconnect while
 * the name servers are slow or down. An outdated address does no harm: the handshake names the member.
 */

import type { LookupAddress } from 'node:dns'
import { sharedLookup } from './shared-lookup.ts'

const PATIENCE_MS = 250
/** A cluster has far fewer names, so only strangers can fill the map. */
const NAMES_MAX = 1024

const lastFound = new Map<string, readonly LookupAddress[]>()

export function recentAddresses(host: string): Promise<readonly LookupAddress[]> {
  const last = lastFound.get(host)
  const lookup = sharedLookup(host).then((found) => {
    if (lastFound.size >= NAMES_MAX) lastFound.clear()
    lastFound.set(host, found)
    return found
  })
  if (last === undefined) return lookup
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, PATIENCE_MS, last)
    void lookup
      .catch(() => last)
      .then(resolve)
      .finally(() => clearTimeout(timer))
  })
}
