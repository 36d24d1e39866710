/**
 * Creates the self-signed certificate for --auto-tls and --peer-auto-tls, which gives encryption
 * without authentication. It is created once and reused until it is deleted.
 */

import { createPrivateKey, generateKeyPair, randomBytes, X509Certificate } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import type { Logger } from '../base/ports.ts'
import { writeDurably } from '../durable/durable-file.ts'

export interface SelfSigned {
  readonly certFile: string
  readonly keyFile: string
  /** Names and addresses that it is valid for. */
  readonly hosts: readonly string[]
  readonly years: number
}

const ALT_NAME = { dns: 2, ip: 7 } as const

/** Creates the files unless they hold a certificate and its key. */
export async function ensureSelfSigned(wanted: SelfSigned, logger: Logger): Promise<void> {
  const { certFile, keyFile } = wanted
  const known = await readCertificate(wanted, logger)
  if (known !== undefined) {
    const { validTo } = known
    const isOver = Date.parse(validTo) < Date.now()
    if (isOver) {
      logger.warn('the self-signed certificate has expired; delete it to get a new one', {
        'cert-file': certFile,
        'not-after': validTo,
      })
    }
    return
  }
  const { cert, key } = await newSelfSigned(wanted)
  await mkdir(dirname(certFile), { recursive: true, mode: 0o700 })
  await writeDurably(keyFile, key)
  await writeDurably(certFile, cert)
  logger.info('created a self-signed certificate', { 'cert-file': certFile, hosts: wanted.hosts })
}

/** Returns undefined if a file is missing or unusable. */
async function readCertificate(
  { certFile, keyFile }: SelfSigned,
  logger: Logger,
): Promise<X509Certificate | undefined> {
  const [cert, key] = await Promise.all([readFile(certFile), readFile(keyFile)]).catch(() => [])
  if (cert === undefined || key === undefined) return undefined
  try {
    const certificate = new X509Certificate(cert)
    if (certificate.checkPrivateKey(createPrivateKey(key))) return certificate
  } catch {
    // OpenSSL's reason would not help the operator.
  }
  logger.warn('replacing the self-signed certificate, because it or its key is damaged', {
    'cert-file': certFile,
    'key-file': keyFile,
  })
  return undefined
}

async function newSelfSigned({
  hosts,
  years,
}: SelfSigned): Promise<{ readonly cert: string; readonly key: string }> {
  // Loaded lazily, because nothing else needs it.
  const { default: forge } = await import('node-forge')
  const { publicKey, privateKey: key } = await promisify(generateKeyPair)('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  })
  const certificate = forge.pki.createCertificate()
  certificate.publicKey = forge.pki.publicKeyFromPem(publicKey)
  // A first digit below 8 keeps the number positive.
  certificate.serialNumber = `1${randomBytes(16).toString('hex').slice(1)}`
  const { notBefore, notAfter } = certificate.validity
  notAfter.setTime(notBefore.getTime())
  notAfter.setFullYear(notBefore.getFullYear() + years)
  const name = [{ name: 'organizationName', value: 'Quorate' }]
  certificate.setSubject(name)
  certificate.setIssuer(name)
  const altNames = [...new Set(hosts)].map((host) =>
    isIP(host) === 0 ? { type: ALT_NAME.dns, value: host } : { type: ALT_NAME.ip, ip: host },
  )
  certificate.setExtensions([
    { name: 'keyUsage', digitalSignature: true, keyEncipherment: true },
    { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
    { name: 'subjectAltName', altNames },
  ])
  certificate.sign(forge.pki.privateKeyFromPem(key), forge.md.sha256.create())
  return { cert: forge.pki.certificateToPem(certificate), key }
}
