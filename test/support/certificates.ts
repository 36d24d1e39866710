/** Generates test certificates on demand, so that nothing in the repository expires. */

import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import forge from 'node-forge'

/** In PEM form. */
export interface Certificate {
  readonly cert: string
  readonly key: string
}

const DAY_MS = 24 * 60 * 60 * 1000
let serial = 0

/**
 * A certificate authority, signed by its parent or by itself. Each has a unique name, because
 * issuers are looked up by name.
 */
export function newAuthority(above?: Certificate): Certificate {
  return newCertificate(`authority ${serial}`, above, [
    { name: 'basicConstraints', cA: true },
    { name: 'keyUsage', keyCertSign: true, cRLSign: true },
  ])
}

/** Issues a server and client certificate for these hosts, by default for this machine. */
export function signedBy(
  authority: Certificate,
  name: string,
  hosts: readonly string[] = ['localhost', '127.0.0.1'],
): Certificate {
  const altNames = hosts.map((host) =>
    isIP(host) === 0 ? { type: 2, value: host } : { type: 7, ip: host },
  )
  return newCertificate(name, authority, [
    { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
    ...(hosts.length === 0 ? [] : [{ name: 'subjectAltName', altNames }]),
  ])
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

function newCertificate(
  name: string,
  authority: Certificate | undefined,
  extensions: unknown[],
): Certificate {
  const { publicKey, privateKey: key } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  })
  const certificate = forge.pki.createCertificate()
  certificate.publicKey = forge.pki.publicKeyFromPem(publicKey)
  certificate.serialNumber = (++serial).toString(16).padStart(4, '0')
  certificate.validity.notBefore = new Date(Date.now() - DAY_MS)
  certificate.validity.notAfter = new Date(Date.now() + DAY_MS)
  certificate.setSubject([{ name: 'commonName', value: name }])
  const issuer = authority && forge.pki.certificateFromPem(authority.cert)
  certificate.setIssuer((issuer ?? certificate).subject.attributes)
  certificate.setExtensions(extensions)
  const signingKey = forge.pki.privateKeyFromPem((authority ?? { key }).key)
  certificate.sign(signingKey, forge.md.sha256.create())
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
