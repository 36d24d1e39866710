/** Parses the address of a DNS resolver: `10.0.0.2`, `10.0.0.2:5353`, `[fd00::2]:53`. */

import { isIP } from 'node:net'

export interface Resolver {
  readonly host: string
  readonly port: number
}

const DNS_PORT = 53
const HOST_PORT = /^(?:\[([^[\]]+)\]|([^[\]:]+))(?::(\d{1,5}))?$/

/** Returns undefined unless it is an IP address; a host name would need another resolver. */
export function parseResolver(text: string): Resolver | undefined {
  if (isIP(text) !== 0) return { host: text, port: DNS_PORT }
  const [, bracketed, plain, port = DNS_PORT] = HOST_PORT.exec(text) ?? []
  const host = bracketed ?? plain ?? ''
  return isIP(host) === 0 || Number(port) > 65535 ? undefined : { host, port: Number(port) }
}
