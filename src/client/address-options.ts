/** Turns a program's connection settings into those of the client. */

import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { trustListsOf, type TrustLists } from '../tls/trust-lists.ts'
import type { ClusterAddress } from './cluster-address.ts'
import type { Credentials } from './dial-options.ts'
import type { ClientOptions } from './etcd-client.ts'

const DIAL_TIMEOUT_MS = 2000
const CALL_TIMEOUT_MS = 5000
const CERTIFICATE = /^-----BEGIN CERTIFICATE-----\r?\n[^-]*^-----END CERTIFICATE-----/gm

export function optionsOfAddress({ endpoints, user, tls }: ClusterAddress): ClientOptions {
  return {
    endpoints: endpointList(endpoints ?? '127.0.0.1:2379'),
    flagNames: 'library',
    tls: tls && { credentials: credentialSource(tls), rejectUnauthorized: true },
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

function credentialSource(tls: NonNullable<ClusterAddress['tls']>): () => Credentials {
  if (typeof tls === 'function') return () => credentialsOf(tls())
  // Invalid options throw now, and not at each dial.
  createSecureContext(tls)
  const options = { ...tls }
  return () => credentialsOf(options)
}

function credentialsOf(options: SecureContextOptions): Credentials {
  const trust = trustListsIn(options.ca)
  if (trust === undefined) return { contexts: [createSecureContext(options)], sharedNames: [] }
  const contexts = trust.lists.map((ca) => createSecureContext({ ...options, ca: [...ca] }))
  return { contexts, sharedNames: trust.sharedNames }
}

/** Leaves to Node whatever is not a plain list of certificates. */
function trustListsIn(ca: SecureContextOptions['ca'] = []): TrustLists | undefined {
  try {
    const text = [ca]
      .flat()
      .map((one) => Buffer.from(one).toString())
      .join('\n')
    const pems = text.match(CERTIFICATE) ?? []
    const isPlain = pems.length > 0 && pems.length === text.split('-----BEGIN').length - 1
    return isPlain ? trustListsOf(pems) : undefined
  } catch {
    return undefined
  }
}
