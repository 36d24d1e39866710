/** Reads a client's TLS files. Loaded only if a flag names one. */

import { readFileSync } from 'node:fs'
import type { SecureContext } from 'node:tls'
import { readTlsFiles } from '../tls/tls-files.ts'

/** An empty name means no file. Without `cacert`, the well-known CAs are trusted. */
export function clientContext(cacert: string, cert: string, key: string): SecureContext {
  const files = { trustedCaFile: cacert, certFile: cert, keyFile: key, crlFile: '' }
  const versions = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' } as const
  const settings = { ...files, ...versions, clientCertAuth: false, cipherSuites: [] }
  const read = readTlsFiles(settings, readFileSync)
  if (read.ok) return read.context
  throw new Error(read.message)
}
