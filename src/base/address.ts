/**
 * The parser of network addresses. It returns each host in one spelling, so that hosts can be
 * compared. A URL's text is kept as given, because member ids are hashes of it.
 */

export interface ServerUrl {
  /** As `canonicalHost` returns it. Empty when the URL names none. */
  readonly host: string
  readonly port: number
  /** The URL as given. */
  readonly href: string
  /** The path of a Unix socket, which has neither host nor port. */
  readonly path?: string
}

export type Scheme = 'http' | 'https' | 'dns' | 'tcp' | 'unix' | 'unixs'

/** The schemes allowed between members. */
export const PEER_SCHEMES: readonly Scheme[] = ['http', 'https', 'unix']

const URL_FORM = /^([a-z][a-z0-9+.-]*):\/\/([^/?#]*)(.*)$/i
/** Some scripts put every host in brackets, which Go accepts. */
const HOST_PORT = /^(?:\[([\da-f:.]+(?:%[^[\]\s]*)?|[\w.-]+)\]|([^[\]:@/?#\s]*))(?::(\d{1,5}))?$/i
/** In a URL, the % before an interface is escaped as %25. */
const IPV6 = /^([\da-f]*:[\da-f:.]+)(?:%(?:25)?(.+))?$/i
const MAPPED_IPV4 = /^::ffff:(\w+):(\w+)$/

/** Returns the URL, or an error message in etcd's words. */
export function parseUrl(text: string, schemes: readonly Scheme[]): ServerUrl | string {
  const [, scheme = '', authority = '', rest = ''] = URL_FORM.exec(text) ?? []
  const lowerScheme = scheme.toLowerCase()
  if (!schemes.some((known) => known === lowerScheme)) {
    return `URL scheme must be ${schemes.join(' or ')}: ${text}`
  }
  // As in Go, something that looks like host:port names a socket in the working directory.
  if (lowerScheme === 'unix' || lowerScheme === 'unixs') {
    const path = authority + rest
    return path === ''
      ? `URL names no socket: ${text}`
      : { host: '', port: 0, href: `${lowerScheme}://${path}`, path }
  }
  const address = parseHostPort(authority)
  if (address === undefined) return `URL address does not have the form "host:port": ${text}`
  if (rest !== '') return `URL must not contain a path: ${text}`
  return { ...address, href: `${lowerScheme}://${authority}` }
}

/** Parses `host:port` or `[ipv6]:port`. The port is required unless it has a default. */
export function parseHostPort(
  text: string,
  defaultPort?: number,
): Pick<ServerUrl, 'host' | 'port'> | undefined {
  const [, bracketed, host = bracketed, port = defaultPort] = HOST_PORT.exec(text) ?? []
  if (host === undefined || port === undefined || Number(port) > 65535) return undefined
  return { host: canonicalHost(host), port: Number(port) }
}

export function joinHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/**
 * Lowercases a name, shortens an IPv6 address, and unwraps an IPv4-mapped one. Takes no brackets.
 */
export function canonicalHost(host: string): string {
  const [, ip, zone] = IPV6.exec(host) ?? []
  if (ip === undefined || !URL.canParse(`http://[${ip}]`)) return host.toLowerCase()
  const short = new URL(`http://[${ip}]`).hostname.slice(1, -1)
  const words = MAPPED_IPV4.exec(short)
    ?.slice(1)
    .map((word) => Number.parseInt(word, 16))
  if (words !== undefined) return words.flatMap((word) => [word >> 8, word & 0xff]).join('.')
  return zone === undefined ? short : `${short}%${zone}`
}

/** As in Go, a listener on localhost has the IPv4 loopback address. */
export function comparableHost(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host
}

export function isWildcard(host: string): boolean {
  return host === '' || host === '0.0.0.0' || host === '::'
}

/** Formats an address without its scheme, for messages and comparisons. */
export function addressOf({ host, port, path }: ServerUrl): string {
  return path ?? joinHostPort(comparableHost(host), port)
}

/** Returns the host of an http(s) URL as `comparableHost` does, and '' for any other text. */
export function hostOf(href: string): string {
  const url = parseUrl(href, PEER_SCHEMES)
  return typeof url === 'string' ? '' : comparableHost(url.host)
}

/** Replaces the host of an http(s) URL. Any other text is returned unchanged. */
export function withHost(href: string, host: string): string {
  const url = parseUrl(href, ['http', 'https'])
  if (typeof url === 'string') return href
  return `${url.href.split(':', 1).join()}://${joinHostPort(host, url.port)}`
}

/** Returns the same text for all spellings of a URL. Never derive an id from it. */
export function comparableUrl(href: string): string {
  return withHost(href, hostOf(href))
}

export function haveCommonUrl(urls: readonly string[], others: readonly string[]): boolean {
  const known = new Set(others.map(comparableUrl))
  return urls.some((url) => known.has(comparableUrl(url)))
}
