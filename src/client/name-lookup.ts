/** Finds the addresses of a host with the system's resolver, as `net.connect` does. */

import dns from 'node:dns'
import { isIP } from 'node:net'
import { SilenceError } from './dial-errors.ts'
import { unlessAborted } from './signals.ts'
import { withinLimit } from './time-limit.ts'

/** A silent name server costs 5 seconds by default, and again for each search domain. */
const DEFAULT_TIMEOUT_MS = 45_000

/** Nothing can interrupt the system's resolver, so dials share a lookup instead of piling them up. */
const running = new Map<string, Promise<readonly string[]>>()

export async function addressesOf(
  host: string,
  signal: AbortSignal,
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host]
  const lookup = running.get(host) ?? lookUp(host).finally(() => running.delete(host))
  running.set(host, lookup)
  const late = (): Error => new SilenceError(`the lookup of ${host} took over ${timeoutMs} ms`)
  return withinLimit(unlessAborted(lookup, signal), timeoutMs, late)
}

function lookUp(host: string): Promise<readonly string[]> {
  const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG
  return new Promise((resolve, reject) => {
    dns.lookup(host, { all: true, hints }, (error, found) => {
      if (error) reject(error)
      else resolve([...new Set(found.map(({ address }) => address))])
    })
  })
}
