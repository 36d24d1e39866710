/** Creates certificates for a local cluster: an authority, one for members and one for clients. */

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
  const path = (name) => join(folder, name)
  const paths = {
    ca: path('ca.pem'),
    member: { cert: path('member.pem'), key: path('member-key.pem') },
    client: { cert: path('client.pem'), key: path('client-key.pem') },
  }
  // ca.pem is written last, so the other files exist when it does.
  if (existsSync(paths.ca)) return paths
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const authority = newCertificate('quorate test authority', AUTHORITY)
  for (const name of ['member', 'client']) {
    const { cert, key } = newCertificate(name, LEAF, authority)
    writeFileSync(paths[name].cert, cert)
    writeFileSync(paths[name].key, key, { mode: 0o600 })
  }
  writeFileSync(path('ca-key.pem'), authority.key, { mode: 0o600 })
  writeFileSync(paths.ca, authority.cert)
  return paths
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
