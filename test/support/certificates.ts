/** Generates test certificates on demand, so that nothing in the repository expires. */

import { generatePrimeSync, sign, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import forge from 'node-forge'
import type { TlsSettings } from '../../src/tls/tls-settings.ts'

/** In PEM form. */
export interface Certificate {
  readonly cert: string
  readonly key: string
}

const DAY_MS = 24 * 60 * 60 * 1000
const AUTHORITY_EXTENSIONS = [
  { name: 'basicConstraints', cA: true },
  { name: 'keyUsage', keyCertSign: true, cRLSign: true },
]
let serial = 0
const keys = rsaKeys()

/**
 * A certificate authority, signed by its parent or by itself. Each has a unique name, because
 * issuers are looked up by name.
 */
export function newAuthority(above?: Certificate): Certificate {
  return newCertificate(`authority ${serial}`, above, AUTHORITY_EXTENSIONS)
}

export interface AuthorityOptions {
  readonly name: string
  readonly above?: Certificate
  /** Renews this authority: the new certificate has the same key. */
  readonly renewing?: Certificate
  /** The start and the end of its validity, in days from now. */
  readonly days?: readonly [from: number, to: number]
}

/** Like `newAuthority`, for the stages of a change of CA. */
export function namedAuthority({ name, above, ...options }: AuthorityOptions): Certificate {
  return newCertificate(name, above, AUTHORITY_EXTENSIONS, options)
}

/** Issues a server and client certificate for these hosts, by default for this machine. */
export function signedBy(
  authority: Certificate,
  name: string,
  hosts: readonly string[] = ['localhost', '127.0.0.1'],
  validity: Pick<AuthorityOptions, 'days'> = {},
): Certificate {
  const altNames = hosts.map((host) =>
    isIP(host) === 0 ? { type: 2, value: host } : { type: 7, ip: host },
  )
  return newCertificate(
    name,
    authority,
    [
      { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
      ...(hosts.length === 0 ? [] : [{ name: 'subjectAltName', altNames }]),
    ],
    validity,
  )
}

/** Returns a DER list that revokes these certificates. It is unsigned: etcd does not check. */
export function revocationList(...certificates: Certificate[]): Buffer {
  const { asn1 } = forge
  const { SEQUENCE, INTEGER, OID, UTCTIME } = asn1.Type
  const { UNIVERSAL } = asn1.Class
  const sequence = (...items: forge.asn1.Asn1[]) => asn1.create(UNIVERSAL, SEQUENCE, true, items)
  const value = (type: forge.asn1.Type, bytes: string) => asn1.create(UNIVERSAL, type, false, bytes)
  const algorithm = sequence(
    value(OID, asn1.oidToDer('1.2.840.113549.1.1.11').getBytes()), // sha256WithRSAEncryption
  )
  const now = value(UTCTIME, asn1.dateToUtcTime(new Date()))
  const revoked = certificates.map(({ cert }) => {
    const { serialNumber } = new X509Certificate(cert)
    return sequence(value(INTEGER, forge.util.hexToBytes(serialNumber)), now)
  })
  const lists = revoked.length === 0 ? [] : [sequence(...revoked)]
  const signed = sequence(value(INTEGER, '\x01'), algorithm, sequence(), now, now, ...lists)
  return Buffer.from(asn1.toDer(sequence(signed, algorithm)).getBytes(), 'latin1')
}

/**
 * Yields RSA keys from all pairs of a few primes, because the search for primes is the slow part.
 * Keys that share a prime are easy to break, so they are fit only for tests.
 */
function* rsaKeys(): Generator<forge.pki.rsa.PrivateKey, never> {
  const { BigInteger } = forge.jsbn
  const { ONE } = BigInteger
  const e = new BigInteger('65537')
  const primes: forge.jsbn.BigInteger[] = []
  for (;;) {
    const p = new BigInteger(generatePrimeSync(1024, { bigint: true }).toString())
    if (p.mod(e).equals(ONE)) continue
    for (const q of primes) {
      const [p1, q1] = [p.subtract(ONE), q.subtract(ONE)]
      const d = e.modInverse(p1.multiply(q1))
      yield forge.pki.setRsaPrivateKey(
        p.multiply(q),
        e,
        d,
        p,
        q,
        d.mod(p1),
        d.mod(q1),
        q.modInverse(p),
      )
    }
    primes.push(p)
  }
}

function newCertificate(
  name: string,
  authority: Certificate | undefined,
  extensions: unknown[],
  { renewing, days: [from, to] = [-1, 1] }: Pick<AuthorityOptions, 'renewing' | 'days'> = {},
): Certificate {
  const privateKey = renewing ? forge.pki.privateKeyFromPem(renewing.key) : keys.next().value
  const key = forge.pki
    .privateKeyInfoToPem(forge.pki.wrapRsaPrivateKey(forge.pki.privateKeyToAsn1(privateKey)))
    .replaceAll('\r', '')
  const certificate = forge.pki.createCertificate()
  certificate.publicKey = forge.pki.setRsaPublicKey(privateKey.n, privateKey.e)
  certificate.serialNumber = (++serial).toString(16).padStart(4, '0')
  certificate.validity.notBefore = new Date(Date.now() + from * DAY_MS)
  certificate.validity.notAfter = new Date(Date.now() + to * DAY_MS)
  certificate.setSubject([{ name: 'commonName', value: name }])
  const issuer = authority && forge.pki.certificateFromPem(authority.cert)
  certificate.setIssuer((issuer ?? certificate).subject.attributes)
  certificate.setExtensions(extensions)
  // Node signs fifty times faster than forge.
  const signer = {
    sign: (): string => {
      const signed = Buffer.from(forge.asn1.toDer(certificate.tbsCertificate).getBytes(), 'latin1')
      return sign('sha256', signed, authority?.key ?? key).toString('latin1')
    },
  }
  certificate.sign({ ...privateKey, ...signer }, forge.md.sha256.create())
  return { cert: forge.pki.certificateToPem(certificate), key }
}

/** The files that a client needs to verify the server and to identify itself. */
export interface ClientCertificates {
  readonly authority: Pick<Certificate, 'cert'>
  readonly client: Certificate
}

/** The server's files, and those for its clients. */
export interface ServerCertificates extends ClientCertificates {
  readonly caFile: string
  readonly certFile: string
  readonly keyFile: string
}

/** Writes an authority, a server certificate and a client certificate to a new folder. */
export class CertificateFolder implements ServerCertificates {
  readonly path = mkdtempSync(join(tmpdir(), 'quorate-tls-'))
  readonly authority = newAuthority()
  readonly server = signedBy(this.authority, 'server')
  readonly client = signedBy(this.authority, 'client')
  readonly caFile = this.write('ca.pem', this.authority.cert)
  readonly certFile = this.write('server.pem', this.server.cert)
  readonly keyFile = this.write('server-key.pem', this.server.key)

  /** Returns the file's path. */
  write(name: string, content: string | Buffer): string {
    const path = join(this.path, name)
    writeFileSync(path, content)
    return path
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true })
  }
}

/** Returns a listener's settings, which require a client certificate. */
export function tlsSettings(
  certificates: Pick<CertificateFolder, 'caFile' | 'certFile' | 'keyFile'>,
): TlsSettings {
  return {
    certFile: certificates.certFile,
    keyFile: certificates.keyFile,
    trustedCaFile: certificates.caFile,
    clientCertAuth: true,
    crlFile: '',
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    cipherSuites: [],
  }
}
