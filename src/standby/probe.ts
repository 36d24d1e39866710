/** Finds out what listens at an address. */

import { connect } from 'node:net'
import { reasonOf } from '../base/reason.ts'
import { DialError, placeOf } from '../client/dial.ts'
import { withEndpoint } from '../client/endpoints.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { headerOf } from './cluster-reads.ts'
import type { Probe } from './ports.ts'

export async function probe(options: ClientOptions, url: string): Promise<Probe> {
  if (!(await acceptsConnections(url, options.dialTimeoutMs))) return { port: 'closed' }
  try {
    return { port: 'serving', clusterId: (await withEndpoint(options, url, headerOf)).clusterId }
  } catch (error) {
    return { port: 'open', reason: error instanceof DialError ? error.reason : reasonOf(error) }
  }
}

function acceptsConnections(endpoint: string, timeout: number): Promise<boolean> {
  const { url, socketPath: path } = placeOf(endpoint, false)
  const { protocol, hostname, port } = new URL(url)
  const host = hostname.replace(/^\[|\]$/g, '')
  const tcp = { host, port: Number(port || (protocol === 'https:' ? 443 : 80)) }
  const socket = connect({ ...(path === undefined ? tcp : { path }), timeout })
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true))
    for (const event of ['error', 'timeout']) socket.on(event, () => resolve(false))
  }).finally(() => socket.destroy())
}
