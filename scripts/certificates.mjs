/** Creates certificates for a local cluster: one authority for each kind of port. */

import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import forge from 'node-forge'

const DAYS = 365
const DAY_MS = 24 * 60 * 60 * 1000
const AUTHORITY = [
  { name: 'basicConstraints', cA: true, critical: true },
  { name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true },
]
const LEAF = [
  { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
  {
    name: 'subjectAltName',
    altNames: [
      { type: 2, value: 'localhost' },
      { type: 7, ip: '127.0.0.1' },
    ],
  },
]

/** Creates the certificates in `folder` unless they exist, and returns their paths. */
export function ensureCertificates(folder) {
  const { ca, member, client } = ensureAuthority(folder, 'ca', ['member', 'client'])
  const { ca: peerCa, peer } = ensureAuthority(folder, 'peer-ca', ['peer'])
  return { ca, member, client, peerCa, peer }
}

function ensureAuthority(folder, ca, holders) {
  const filesOf = (name) => ({
    cert: join(folder, `${name}.pem`),
    key: join(folder, `${name}-key.pem`),
  })
  const write = (name, { cert, key }) => {
    writeFileSync(filesOf(name).key, key, { mode: 0o600 })
    writeFileSync(filesOf(name).cert, cert)
  }
  // The authority's certificate is written last, so the other files exist when it does.
  if (!existsSync(filesOf(ca).cert)) {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const authority = newCertificate(`quorate test ${ca}`, AUTHORITY)
    for (const name of holders) write(name, newCertificate(name, LEAF, authority))
    write(ca, authority)
  }
  const issued = holders.map((name) => [name, filesOf(name)])
  return { ca: filesOf(ca).cert, ...Object.fromEntries(issued) }
}

function newCertificate(name, extensions, authority) {
  const { publicKey, privateKey: key } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  })
  const certificate = forge.pki.createCertificate()
  certificate.publicKey = forge.pki.publicKeyFromPem(publicKey)
  certificate.serialNumber = `1${randomBytes(8).toString('hex')}`
  certificate.validity.notBefore = new Date(Date.now() - DAY_MS) // allows for clock skew
  certificate.validity.notAfter = new Date(Date.now() + DAYS * DAY_MS)
  certificate.setSubject([{ name: 'commonName', value: name }])
  const issuer = authority && forge.pki.certificateFromPem(authority.cert)
  certificate.setIssuer((issuer ?? certificate).subject.attributes)
  certificate.setExtensions(extensions)
  const signer = forge.pki.privateKeyFromPem((authority ?? { key }).key)
  certificate.sign(signer, forge.md.sha256.create())
  return { cert: forge.pki.certificateToPem(certificate), key }
}
