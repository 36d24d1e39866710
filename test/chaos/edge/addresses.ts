/**
 * The names and loopback addresses of a run. The resolver prefers the address that has the longest
 * prefix in common with 127.0.0.1, so these are chosen to keep their order.
 */

/** Nothing listens here but a black hole. */
export const DEAD_ADDRESS = '127.0.0.2'
/** The members' relays share a port, so that one name can stand for all of them. */
export const RELAY_ADDRESSES = ['127.0.0.4', '127.0.0.5', '127.0.0.6'] as const
export const PROXY_ADDRESS = '127.0.0.7'

export const CLIENT_NAME = 'cluster.chaos.test'
export const PEER_NAME = 'peers.chaos.test'

/** A certificate must be valid for all of these. */
export const HOSTS = [
  ...['localhost', '127.0.0.1', CLIENT_NAME, PEER_NAME, PROXY_ADDRESS],
  ...RELAY_ADDRESSES,
]
