/** Formats the address at the other end of a socket. */

export interface RemoteEnd {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}

/** The address reported for all Unix socket clients, as in @grpc/grpc-js. */
export const NO_ADDRESS = 'unknown'

/**
 * Returns `10.0.0.1:2380` or `[::1]:2380`, or undefined if the socket is not connected. IPv4-mapped
 * addresses from an IPv6 listener are shown as IPv4.
 */
export function remoteAddressOf({ remoteAddress, remotePort }: RemoteEnd): string | undefined {
  if (remoteAddress === undefined) return undefined
  const host = remoteAddress.replace(/^::ffff:(?=\d+\.)/i, '')
  return host.includes(':') ? `[${host}]:${remotePort}` : `${host}:${remotePort}`
}
