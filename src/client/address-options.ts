/** Turns a program's connection settings into those of the client. */

import { createSecureContext, type SecureContext } from 'node:tls'
import type { ClusterAddress } from './cluster-address.ts'
import type { ClientOptions } from './etcd-client.ts'

const DIAL_TIMEOUT_MS = 2000
const CALL_TIMEOUT_MS = 5000

export function optionsOfAddress({ endpoints, user, tls }: ClusterAddress): ClientOptions {
  return {
    endpoints: endpointList(endpoints ?? '127.0.0.1:2379'),
    flagNames: 'library',
    tls: tls && { context: contextOf(tls), rejectUnauthorized: true },
    user,
    dialTimeoutMs: DIAL_TIMEOUT_MS,
    callTimeoutMs: CALL_TIMEOUT_MS,
  }
}

/** Splits a string at its commas, so that a program can pass `ETCDCTL_ENDPOINTS` as it is. */
function endpointList(endpoints: string | readonly string[]): readonly string[] {
  if (typeof endpoints !== 'string') return endpoints
  return endpoints
    .split(',')
    .map((endpoint) => endpoint.trim())
    .filter((endpoint) => endpoint !== '')
}

function contextOf(tls: NonNullable<ClusterAddress['tls']>): () => SecureContext {
  if (typeof tls === 'function') return () => createSecureContext(tls())
  const context = createSecureContext(tls)
  return () => context
}
