/** Parses a peer URL, which must be http(s)://host:port or unix://path. */

export interface PeerAddress {
  readonly host: string
  readonly port: number
  /** The path of a Unix socket, which has no host or port. */
  readonly path?: string
  /** Whether to use TLS. */
  readonly isSecure: boolean
}

const PEER_URL = /^http(s?):\/\/(?:\[([0-9a-f:.%]+)\]|([^[\]:@/?#\s]+)):(\d{1,5})\/?$/i
const SOCKET_URL = /^unix:\/\/(.+)$/i

/** Returns undefined if the URL cannot be dialed. */
export function peerAddressOf(url: string): PeerAddress | undefined {
  const path = SOCKET_URL.exec(url)?.[1]
  if (path !== undefined) return { host: '', port: 0, path, isSecure: false }
  const match = PEER_URL.exec(url)
  const host = match?.[2] ?? match?.[3]
  const port = Number(match?.[4])
  if (host === undefined || !(port >= 1 && port <= 65535)) return undefined
  return { host, port, isSecure: match?.[1] !== '' }
}
