/** Reads the certificates of a TLS port. */

import { once } from 'node:events'
import { isIP } from 'node:net'
import { connect, type DetailedPeerCertificate, type PeerCertificate } from 'node:tls'
import type { CertificateFacts } from '../../client/diagnosis/facts.ts'
import { handshakeOptions, placeOf } from '../../client/dial.ts'
import type { ClientOptions } from '../../client/etcd-client.ts'

export function usesTls(endpoint: string, { tls }: ClientOptions): boolean {
  return placeOf(endpoint, tls !== undefined).url.startsWith('https:')
}

/** Sends nothing after the handshake, so it can accept an invalid certificate and report it. */
export async function readCertificates(
  endpoint: string,
  { tls, dialTimeoutMs }: ClientOptions,
): Promise<CertificateFacts[]> {
  const { url, socketPath, host: zoned } = placeOf(endpoint, true)
  const { hostname, port } = new URL(url)
  const host = zoned ?? hostname.replace(/^\[(.*)\]$/, '$1')
  const socket = connect({
    ...(socketPath === undefined ? { host, port: Number(port || 443) } : { path: socketPath }),
    ...(isIP(host) === 0 && { servername: host }),
    ...handshakeOptions(tls),
    rejectUnauthorized: false,
  })
  socket.on('error', () => undefined)
  socket.setTimeout(dialTimeoutMs, () => socket.destroy(new Error('no response')))
  try {
    await once(socket, 'secureConnect')
    const chain = new Set<DetailedPeerCertificate>()
    // A root is its own issuer.
    let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true)
    for (; next?.raw !== undefined && !chain.has(next); next = next.issuerCertificate)
      chain.add(next)
    const own = socket.getCertificate() ?? {}
    return [
      ...('raw' in own ? [factsOf(own as PeerCertificate, 'client')] : []),
      ...[...chain].map((one, at) => factsOf(one, at === 0 ? 'server' : 'CA')),
    ]
  } finally {
    socket.destroy()
  }
}

function factsOf(certificate: PeerCertificate, role: CertificateFacts['role']): CertificateFacts {
  return {
    role,
    name: String(certificate.subject?.CN ?? ''),
    fingerprint: certificate.fingerprint256,
    validFromMs: Date.parse(certificate.valid_from),
    validToMs: Date.parse(certificate.valid_to),
  }
}
