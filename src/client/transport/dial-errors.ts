/** Explains why a server could not be reached. */

import type { PeerCertificate } from 'node:tls'
import { REFUSED } from '../errors/refusals.ts'
import type { DialOptions, FlagNames } from './dial-options.ts'

const GLOBAL_FLAGS: FlagNames = { endpoints: '--endpoints', prefix: '--' }

/** The settings that error messages tell the user to check. */
interface SettingNames {
  readonly ca: string
  /** These are undefined if no client certificate can be set. */
  readonly cert?: string
  readonly key?: string
}

function settingNames(flagNames: DialOptions['flagNames'] = GLOBAL_FLAGS): SettingNames {
  if (flagNames === 'check') return { ca: 'NODE_EXTRA_CA_CERTS' }
  if (flagNames === 'library') {
    return { ca: 'tls.ca', cert: 'tls.cert', key: 'tls.key' }
  }
  if (flagNames === 'collector') {
    const start = 'OTEL_EXPORTER_OTLP_'
    return {
      ca: `${start}CERTIFICATE`,
      cert: `${start}CLIENT_CERTIFICATE`,
      key: `${start}CLIENT_KEY`,
    }
  }
  const { prefix } = flagNames
  return { ca: `${prefix}cacert`, cert: `${prefix}cert`, key: `${prefix}key` }
}

/** No endpoint accepted a connection. */
export class DialError extends Error {
  override readonly name = 'DialError'
  readonly reason: string

  constructor(reason: string, flagNames: DialOptions['flagNames'] = GLOBAL_FLAGS) {
    const advice =
      typeof flagNames === 'string' ? ' at the endpoints' : `; name one with ${flagNames.endpoints}`
    // A member that refuses a connection has answered, and the endpoints are right.
    const isWhole = flagNames === 'check' || flagNames === 'collector' || reason.includes(REFUSED)
    super(isWhole ? reason : `no server answers${advice} (${reason})`)
    this.reason = reason
  }
}

/** An address, or the lookup of a name, has reached its time limit. */
export class SilenceError extends Error {
  readonly code = 'ETIMEDOUT'
}

export function hangUpReason(url: URL, flagNames?: DialOptions['flagNames']): string {
  if (flagNames === 'check') {
    const need = url.protocol === 'https:' ? 'a client certificate' : 'grpcs://'
    return `closed the connection; does it want ${need}?`
  }
  const { ca, cert } = settingNames(flagNames)
  const need = url.protocol === 'https:' ? `trust the issuer of ${cert}` : `want https:// and ${ca}`
  return `closed the connection; does it ${need}, or is it overloaded or the port for members?`
}

const UNKNOWN_AUTHORITY_CODES = [
  'CERT_SIGNATURE_FAILURE',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]

/** Replaces the messages of Node and OpenSSL, which do not say what to do. */
export function connectionReason(error: unknown, flagNames?: DialOptions['flagNames']): string {
  // A name with several addresses, such as localhost, has an error for each.
  if (error instanceof AggregateError) {
    return [...new Set(error.errors.map((one) => connectionReason(one, flagNames)))].join(', ')
  }
  if (!(error instanceof Error)) return String(error)
  const { code = '' }: NodeJS.ErrnoException = error
  const { ca, cert, key } = settingNames(flagNames)
  if (code === 'ERR_INVALID_URL') return 'an endpoint is not an address such as 10.0.0.1:2379'
  // Node gives this failure the code of any other reset.
  if (error.message.includes('before secure TLS')) {
    return `it does not speak TLS; try http://${flagNames === 'check' ? ' or grpc://' : ''}`
  }
  if (code === 'ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR')
    return `the server ${REFUSED} in the TLS handshake, as a member does that is short of memory or has too many connections`
  if (code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL')
    return 'it offers no gRPC, like a member that is still starting'
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return otherNameReason(error as OtherNameError)
  if (code === 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED') {
    if (cert === undefined) return 'it wants a client certificate, which a check cannot send'
    return `it wants a certificate; name one with ${cert} and ${key}`
  }
  if (!UNKNOWN_AUTHORITY_CODES.includes(code)) return error.message
  return `no known authority has signed its certificate; name one with ${ca}`
}

/** Node's ERR_TLS_CERT_ALTNAME_INVALID. */
type OtherNameError = Error & { readonly host: string; readonly cert: PeerCertificate }

/** A certificate may list many hosts; a few are enough as a hint. */
const SHOWN_HOSTS = 3

function otherNameReason({ host, cert }: OtherNameError): string {
  const hosts = [...(cert.subjectaltname ?? '').matchAll(/(?:DNS|IP Address):([^,]+)/g)]
  const names = hosts.slice(0, SHOWN_HOSTS).map(([, name]) => name)
  const advice = names.length === 0 ? 'it names no host' : `call the server ${names.join(' or ')}`
  return `its certificate is not for ${host}; ${advice}`
}
