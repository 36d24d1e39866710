/** Finds out what listens at an address. */

import { connect } from 'node:net'
import { reasonOf } from '../base/reason.ts'
import { connectionReason, DialError, placeOf } from '../client/dial.ts'
import { withEndpoint } from '../client/endpoints.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { headerOf } from './cluster-reads.ts'
import type { Probe } from './ports.ts'

export async function probe(options: ClientOptions, url: string): Promise<Probe> {
  const failure = await tryConnecting(url, options.dialTimeoutMs)
  if (failure !== undefined) {
    if (isRefused(failure)) return { port: 'closed' }
    return { port: 'unreachable', reason: connectionReason(failure) }
  }
  try {
    return { port: 'serving', clusterId: (await withEndpoint(options, url, headerOf)).clusterId }
  } catch (error) {
    return { port: 'open', reason: error instanceof DialError ? error.reason : reasonOf(error) }
  }
}

/** Resolves with undefined if the address accepts a connection. */
function tryConnecting(endpoint: string, timeout: number): Promise<Error | undefined> {
  const { url, socketPath: path } = placeOf(endpoint, false)
  const { protocol, hostname, port } = new URL(url)
  const host = hostname.replace(/^\[|\]$/g, '')
  const tcp = { host, port: Number(port || (protocol === 'https:' ? 443 : 80)) }
  const socket = connect({ ...(path === undefined ? tcp : { path }), timeout })
  return new Promise<Error | undefined>((resolve) => {
    socket.on('connect', () => resolve(undefined))
    socket.on('error', resolve)
    socket.on('timeout', () => resolve(new Error(`no response in ${timeout} ms`)))
  }).finally(() => socket.destroy())
}

/** A name may have several addresses, some of which this machine cannot use, such as IPv6 ones. */
function isRefused(error: Error): boolean {
  const attempts = (
    error instanceof AggregateError ? error.errors : [error]
  ) as NodeJS.ErrnoException[]
  const codes = attempts.map(({ code }) => code)
  // A Unix socket's file goes away with its server.
  const hasRefusal = codes.includes('ECONNREFUSED') || codes.includes('ENOENT')
  return hasRefusal && !codes.includes('ETIMEDOUT')
}
