/**
 * Which pages in browsers may call the server, and under which names it may be called. Both are for
 * browsers alone: a page of another origin, or one whose name was made to point here, must not use
 * what its reader can reach.
 */

import { isIP } from 'node:net'
import {
  sendReply,
  type HttpHandler,
  type HttpHeaders,
  type HttpReply,
  type HttpRequest,
  type HttpResponse,
} from '../rpc/http-exchange.ts'

export interface AccessRules {
  /** Origins of pages, as --cors has them. `*` is every one. */
  readonly cors: readonly string[]
  /**
   * Names and addresses without ports, as --host-whitelist has them. `*` is every one. Without a list,
   * programs may use any name, and so may pages unless `localNames` forbids it.
   */
  readonly hostWhitelist: readonly string[]
  /**
   * Returns the server's own names while listening on loopback is its only protection. A page under
   * another name has had that name pointed at this machine (DNS rebinding).
   */
  readonly localNames?: () => readonly string[] | undefined
}

const ANY = '*'
const PORTS: Readonly<Record<string, string>> = { http: ':80', https: ':443' }

/** What a page may send without asking first, and what changes nothing. */
const HARMLESS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS'])

/** The same handler behind the rules. */
export function withRules(handler: HttpHandler, rules: AccessRules): HttpHandler {
  const hosts = new Set(rules.hostWhitelist.map((host) => host.toLowerCase()))
  const origins = new Set(rules.cors.map(comparableOrigin))
  const allowsAllHosts = hosts.has(ANY)
  const ofAll = origins.has(ANY) ? new AddedHeaders(corsHeaders(ANY)) : undefined
  const isMisdirected = (request: HttpRequest, isTrustedPage: boolean): boolean => {
    // A certificate names the host already.
    if (allowsAllHosts || request.isSecure) return false
    if (hosts.size > 0) return !hosts.has(hostOf(request))
    if (request.headers['origin'] === undefined || isTrustedPage) return false
    const names = rules.localNames?.()
    return names !== undefined && !isLocalName(hostOf(request), names)
  }
  return (request, body, response) => {
    const { origin } = request.headers
    const added = ofAll ?? headersFor(origins, origin)
    if (isMisdirected(request, added !== undefined)) {
      const reason = `${quoted(hostOf(request))} is no name of this server`
      refuse(response, 421, reason, 'host-whitelist')
      return
    }
    if (added !== undefined) handler(request, body, new RuledResponse(response, added))
    else if (isHarmless(request) || isOwnPage(request)) {
      handler(request, body, response)
    } else refuse(response, 403, `pages of ${quoted(origin ?? '')} may not use this server`, 'cors')
  }
}

/** Nobody else can point an address, or a name below localhost, at this machine. */
function isLocalName(host: string, names: readonly string[]): boolean {
  const name = host.replace(/\.$/, '')
  return isIP(name) !== 0 || /(?:^|\.)localhost$/.test(name) || names.includes(name)
}

/** A browser lets every page open a WebSocket, and read what it says. */
function isHarmless({ method, isWebSocket }: HttpRequest): boolean {
  return isWebSocket !== true && HARMLESS.has(method)
}

/** No page sent it, or one that came from this server. */
export function isOwnPage({ headers }: HttpRequest): boolean {
  const { origin } = headers
  if (origin === undefined) return true
  // A browser knows it, whatever name a proxy between them gives to the server.
  if (headers['sec-fetch-site'] === 'same-origin') return true
  // The proxy may have taken off the TLS.
  const own = comparableOrigin(origin)
  const scheme = own.slice(0, own.indexOf(':'))
  return own === comparableOrigin(`${scheme}://${headers['host'] ?? ''}`)
}

/** In lower case, without the port that browsers leave out. */
function comparableOrigin(origin: string): string {
  const lower = origin.toLowerCase().replace(/\/$/, '')
  const port = PORTS[lower.slice(0, lower.indexOf(':'))]
  return port !== undefined && lower.endsWith(port) ? lower.slice(0, -port.length) : lower
}

function hostOf({ headers }: HttpRequest): string {
  const host = (headers['host'] ?? '').toLowerCase()
  return host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

function refuse(response: HttpResponse, status: number, reason: string, flag: string): void {
  const headers = { 'content-type': 'text/plain; charset=utf-8' }
  sendReply(response, { status, headers, body: `${reason}; --${flag} can allow it\n` })
}

/** Whatever a client sends, it is one line of text. */
function quoted(text: string): string {
  return JSON.stringify(text)
}

function headersFor(origins: ReadonlySet<string>, origin = ''): AddedHeaders | undefined {
  if (!origins.has(comparableOrigin(origin))) return undefined
  return new AddedHeaders({ ...corsHeaders(origin), vary: 'Origin' })
}

function corsHeaders(origin: string): HttpHeaders {
  return {
    'access-control-allow-origin': origin,
    'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
    'access-control-allow-headers': 'accept, content-type, authorization',
  }
}

/** Most answers have the same headers, so that they are put together once. */
class AddedHeaders {
  readonly #added: HttpHeaders
  readonly #known = new WeakMap<HttpHeaders, HttpHeaders>()

  constructor(added: HttpHeaders) {
    this.#added = added
  }

  with(headers: HttpHeaders): HttpHeaders {
    const kept = this.#known.get(headers)
    if (kept !== undefined) return kept
    const all = { ...headers, ...this.#added }
    this.#known.set(headers, all)
    return all
  }
}

/** The same response with more headers. */
class RuledResponse implements HttpResponse {
  readonly #response: HttpResponse
  readonly #added: AddedHeaders

  constructor(response: HttpResponse, added: AddedHeaders) {
    this.#response = response
    this.#added = added
  }

  get isGone(): boolean {
    return this.#response.isGone
  }

  get isCrowded(): boolean | undefined {
    return this.#response.isCrowded
  }

  onGone(listener: () => void): void {
    this.#response.onGone(listener)
  }

  start(status: number, headers: HttpHeaders): void {
    this.#response.start(status, this.#added.with(headers))
  }

  write(bytes: Uint8Array): boolean {
    return this.#response.write(bytes)
  }

  onDrain(listener: () => void): void {
    this.#response.onDrain(listener)
  }

  end(bytes?: Uint8Array): void {
    this.#response.end(bytes)
  }

  reply({ status, headers, body }: HttpReply): void {
    sendReply(this.#response, { status, headers: this.#added.with(headers), body })
  }

  cut(): void {
    this.#response.cut()
  }
}
