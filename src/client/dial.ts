/** Opens connections to endpoints, which are written as `host:port` or as a URL. */

import { connect, type ClientHttp2Session } from 'node:http2'
import { connect as connectSocket, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  connect as connectTls,
  type ConnectionOptions,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls'

export interface DialOptions {
  /** Tried in this order. */
  readonly endpoints: readonly string[]
  /** Undefined when no flag asks for TLS: only endpoints with https:// are encrypted then. */
  readonly tls: DialTls | undefined
  readonly dialTimeoutMs: number
  /** Replaces the socket, for a server in the same process. */
  readonly connection?: () => Duplex
  /** Defaults to the global flags of the commands. A library has options instead of flags. */
  readonly flagNames?: FlagNames | 'library'
}

/** The names of the flags that error messages tell the user to check. */
export interface FlagNames {
  readonly endpoints: string
  /** The start of the TLS flags' names: `--` for `--cacert`, `--from-` for `--from-cacert`. */
  readonly prefix: string
}

const GLOBAL_FLAGS: FlagNames = { endpoints: '--endpoints', prefix: '--' }

/** The settings that error messages tell the user to check. */
type SettingNames = Readonly<Record<'ca' | 'cert' | 'key', string>>

function settingNames(flagNames: DialOptions['flagNames'] = GLOBAL_FLAGS): SettingNames {
  if (flagNames === 'library') {
    return { ca: 'tls.ca', cert: 'tls.cert', key: 'tls.key' }
  }
  const { prefix } = flagNames
  return { ca: `${prefix}cacert`, cert: `${prefix}cert`, key: `${prefix}key` }
}

export interface DialTls {
  /** Called for each handshake, because certificates are renewed while a command runs. */
  readonly context?: () => SecureContext
  readonly rejectUnauthorized: boolean
  /** The name that the certificate must have, if it is not the endpoint's host. */
  readonly servername?: string
}

/** Returns Node's options for one handshake, which tls, https and http2 all accept. */
export function handshakeOptions(tls: DialTls | undefined): ConnectionOptions {
  if (tls === undefined) return {}
  const { context, ...checks } = tls
  return { ...checks, ...(context && { secureContext: context() }) }
}

const DEFAULT_PORT = 2379
const HOST_ALONE = /^(?:[^:/[]+|\[[^\]]*\])(?=\/|$)/

/** The receive window. With the default of 64 KiB, a copy from another continent would crawl. */
const WINDOW_BYTES = 8 * 1024 * 1024

/** No endpoint accepted a connection. */
export class DialError extends Error {
  override readonly name = 'DialError'
  readonly reason: string

  constructor(reason: string, flagNames: DialOptions['flagNames'] = GLOBAL_FLAGS) {
    const advice =
      flagNames === 'library' ? ' at the endpoints' : `; name one with ${flagNames.endpoints}`
    super(`no server answers${advice} (${reason})`)
    this.reason = reason
  }
}

export interface Dialled {
  readonly session: ClientHttp2Session
  /** The position of its endpoint in the list. */
  readonly index: number
}

export async function dialFirst(options: DialOptions): Promise<Dialled> {
  const reasons: string[] = []
  for (const [index, endpoint] of options.endpoints.entries()) {
    try {
      return { session: await dial(endpoint, options), index }
    } catch (error) {
      reasons.push(connectionReason(error, options.flagNames))
    }
  }
  throw new DialError(reasons.join('; '), options.flagNames)
}

function dial(endpoint: string, dialOptions: DialOptions): Promise<ClientHttp2Session> {
  const { tls, dialTimeoutMs, connection, flagNames } = dialOptions
  const { url, socketPath, host } = placeOf(endpoint, tls !== undefined)
  return new Promise((resolve, reject) => {
    const settings = { initialWindowSize: WINDOW_BYTES }
    const isSecure = url.startsWith('https:')
    const handshake = handshakeOptions(tls)
    const createConnection = (): Socket => {
      return isSecure
        ? connectTls({ ...handshake, path: socketPath, ALPNProtocols: ['h2'] })
        : connectSocket({ path: socketPath ?? '' })
    }
    const options = {
      ...handshake,
      settings,
      ...(host !== undefined && { host }),
      ...(connection && { createConnection: connection }),
      ...(socketPath !== undefined && { createConnection }),
    }
    const session = connect(url, options)
    session.once('connect', (_session, socket) => {
      session.setLocalWindowSize(WINDOW_BYTES)
      // TLS 1.3 rejects a client after the client's handshake is done, and only the socket reports it.
      socket.once('error', fail)
    })
    const fail = (error: Error): void => {
      clearTimeout(deadline)
      session.destroy()
      reject(error)
    }
    const deadline = setTimeout(() => {
      fail(new Error(`no answer from ${endpoint} after ${dialTimeoutMs} ms`))
    }, dialTimeoutMs)
    // This listener stays, to swallow later errors: the session's streams report them.
    session.on('error', fail)
    session.once('close', () => {
      const cause = `does it want https:// and ${settingNames(flagNames).ca}, or is it the port for members?`
      fail(new Error(`${endpoint} closed the connection; ${cause}`))
    })
    // Only the server's first frame proves that it speaks HTTP/2: a TLS port accepts TCP too.
    session.once('remoteSettings', () => {
      clearTimeout(deadline)
      resolve(session)
    })
  })
}

/** An endpoint's URL, and the path of its Unix socket if it does not use TCP. */
export interface EndpointAddress {
  readonly url: string
  readonly socketPath?: string
  /** The host to connect to, if the URL cannot name it. */
  readonly host?: string
}

/** Takes etcdctl's forms, among them `:2379`, `unix:file` and `http://[fe80::1%25eth0]:2379`. */
export function placeOf(endpoint: string, isSecure: boolean): EndpointAddress {
  const [, secure, socketPath] = /^unix(s?):(?:\/\/)?(?!\d+$)(.+)$/.exec(endpoint) ?? []
  if (socketPath !== undefined) return { url: `http${secure}://localhost`, socketPath }
  const [, given, rest = ''] = /^(?:(https?):\/\/)?(.*)$/is.exec(endpoint) ?? []
  const scheme = given?.toLowerCase() ?? (isSecure ? 'https' : 'http')
  const address = (given ? rest : rest.replace(HOST_ALONE, `$&:${DEFAULT_PORT}`)).replace(
    /^(?=:\d)/,
    'localhost',
  )
  // Node's URLs cannot hold an IPv6 address with its interface.
  const [, ip, zone, port] = /^\[(.+?)%(?:25)?(.+?)\](.*)/.exec(address) ?? []
  if (ip === undefined) return { url: `${scheme}://${address}` }
  return { url: `${scheme}://[${ip}]${port}`, host: `${ip}%${zone}` }
}

const UNKNOWN_AUTHORITY_CODES = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]

/** Replaces the messages of Node and OpenSSL, which do not say what to do. */
export function connectionReason(error: unknown, flagNames?: DialOptions['flagNames']): string {
  // A host with several addresses, such as localhost, fails with an AggregateError without a message.
  if (error instanceof AggregateError) {
    return error.errors.map((one) => connectionReason(one, flagNames)).join(', ')
  }
  if (!(error instanceof Error)) return String(error)
  const { code = '' }: NodeJS.ErrnoException = error
  const { ca, cert, key } = settingNames(flagNames)
  // Node gives this failure the code of any other reset.
  if (code === 'ERR_INVALID_URL') return 'an endpoint is not an address such as 10.0.0.1:2379'
  if (error.message.includes('before secure TLS')) return 'it does not speak TLS; try http://'
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return otherNameReason(error as OtherNameError)
  if (code === 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED') {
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
