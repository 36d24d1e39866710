/**
 * Parses the URLs in flags. Their text is kept as given, because member ids are hashes of it; the
 * WHATWG parser would drop a default port or add a slash.
 */

import { isIP } from 'node:net'
import { listItems, visible } from './texts.ts'

export interface ServerUrl {
  /** A name or an address; an IPv6 address without brackets. Empty when the URL names none. */
  readonly host: string
  readonly port: number
  /** The URL as given. */
  readonly href: string
  /** The path of a Unix socket, which has neither host nor port. */
  readonly path?: string
}

export type Scheme = 'http' | 'https' | 'dns' | 'unix' | 'unixs'

/** The schemes allowed between members. */
export const PEER_SCHEMES: readonly Scheme[] = ['http', 'https', 'unix']

export type ParsedUrls =
  | { readonly ok: true; readonly urls: readonly ServerUrl[] }
  | { readonly ok: false; readonly reason: string }

const SOCKET_FORM = /^unixs?:/
const URL_FORM = /^([a-z][a-z0-9+.-]*):\/\/([^/?#]*)(.*)$/i
const HOST_PORT = /^(?:\[([^[\]]+)\]|([^[\]:@\s]*)):(\d{1,5})$/

/** Parses a non-empty, comma-separated list. The result is sorted and has no duplicates. */
export function parseUrls(text: string, schemes: readonly Scheme[] = ['http']): ParsedUrls {
  const urls = new Map<string, ServerUrl>()
  for (const part of listItems(text)) {
    if (part === '') return { ok: false, reason: 'a URL is missing, or a comma is left over' }
    const parsed = parseUrl(part, schemes)
    if (typeof parsed === 'string') return { ok: false, reason: visible(parsed) }
    urls.set(parsed.href, parsed)
  }
  const sorted = [...urls.values()].toSorted((a, b) => (a.href < b.href ? -1 : 1))
  return { ok: true, urls: sorted }
}

/** Returns the URL, or an error message in etcd's words. */
function parseUrl(text: string, schemes: readonly Scheme[]): ServerUrl | string {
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
  const match = HOST_PORT.exec(authority)
  const port = Number(match?.[3])
  if (match === null || port > 65535) {
    return `URL address does not have the form "host:port": ${text}`
  }
  if (rest !== '') return `URL must not contain a path: ${text}`
  return { host: match[1] ?? match[2] ?? '', port, href: `${lowerScheme}://${authority}` }
}

/** True when a listener can be bound without a name server: an address, or localhost. */
export function isBindable({ host, path }: ServerUrl): boolean {
  return path !== undefined || host === 'localhost' || isIP(host) !== 0
}

export function isSecure({ href }: ServerUrl): boolean {
  return href.startsWith('https:') || href.startsWith('unixs:')
}

/** Normalizes the two spellings of the loopback address. */
export function comparableUrl(href: string): string {
  return SOCKET_FORM.test(href) ? href : href.replace('//localhost:', '//127.0.0.1:')
}

/** Returns the host of a URL from `parseUrls`. */
export function hostOf(href: string): string {
  const match = HOST_PORT.exec(URL_FORM.exec(href)?.[2] ?? '')
  return match?.[1] ?? match?.[2] ?? ''
}

/** Whether the URL's host is a name that must be resolved. */
export function hasName(href: string): boolean {
  return !SOCKET_FORM.test(href) && isIP(hostOf(comparableUrl(href))) === 0
}

/** Returns the listen address without the scheme. */
export function listenAddressOf(url: ServerUrl): string {
  return comparableUrl(url.href).replace(/^\w+:/, '')
}
