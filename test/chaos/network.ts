/**
 * The network between members: one TCP proxy in front of each, at its advertised address. The hello
 * on each connection names both members, so every directed link can have its own rule. The link
 * from A to B is all bytes from A to B, whichever side opened the connection:
 *
 *     A ──hello(from A)──► proxy of B ──────► B        A → B: requests, messages
 *     A ◄───────────────── proxy of B ◄────── B        B → A: the responses
 *
 * As on a real network, nothing is lost within a connection. Held data arrives late and in order,
 * or the connection closes.
 */

import { once } from 'node:events'
import { connect, createServer, isIP, type Server, type Socket } from 'node:net'
import { connect as connectSecurely, createServer as createSecureServer } from 'node:tls'
import { memberIdOf } from '../../src/server/cluster/member-id.ts'
import type { ClientCertificates } from '../support/certificates.ts'
import { freePort } from '../support/processes/free-port.ts'
import { PROXY_ADDRESS } from './edge/addresses.ts'
import { swallowConnects, type ListenAddress } from './edge/black-hole.ts'
import { PeerPipe, type LinkRule } from './peer-pipe.ts'
import type { Undo } from './ports.ts'

export type { LinkRule } from './peer-pipe.ts'

const PASS: LinkRule = { type: 'pass' }

interface MemberProxy {
  readonly server: Server
  readonly address: ListenAddress
  readonly memberPort: number
}

export class PeerNetwork {
  /** The host in the members' peer URLs. */
  readonly host: string
  readonly #token: string
  readonly #certificates: ClientCertificates | undefined
  /** Names by member id. */
  readonly #names = new Map<string, string>()
  readonly #rules = new Map<string, LinkRule>()
  readonly #proxies = new Map<string, MemberProxy>()
  readonly #pipes = new Set<PeerPipe>()
  bytesForwarded = 0

  /**
   * The founders' IDs derive from the cluster token. With certificates, the members use TLS, and
   * the proxies terminate it on both sides because they must read the hello. `name` must resolve
   * to `PROXY_ADDRESS`.
   */
  constructor(token: string, certificates?: ClientCertificates, name?: string) {
    this.host = name ?? '127.0.0.1'
    this.#token = token
    this.#certificates = certificates
  }

  /** Starts a proxy for the member that will listen on `port`, and returns the proxy's port. */
  async before(name: string, port: number): Promise<number> {
    const proxyPort = await freePort()
    await this.#listen(name, proxyPort, port)
    this.introduce(name, memberIdOf([`${this.#scheme}://${this.host}:${proxyPort}`], this.#token))
    return proxyPort
  }

  /** Gives a member a proxy at a new port. Returns a function that closes the old one. */
  async move(name: string, proxyPort: number): Promise<() => void> {
    const { server, memberPort } = this.#proxyOf(name)
    await this.#listen(name, proxyPort, memberPort)
    return () => void server.close()
  }

  /** Leaves new connections to the member pending. */
  async swallowConnectsTo(name: string): Promise<Undo> {
    const { server, address } = this.#proxyOf(name)
    return await swallowConnects(server, address)
  }

  /** Registers a member that was added later, whose ID the cluster chose. */
  introduce(name: string, id: string): void {
    this.#names.set(id, name)
  }

  /** Sets the rule for the bytes from one member to another. */
  set(from: string, to: string, rule: LinkRule): void {
    this.#rules.set(`${from}>${to}`, rule)
    for (const pipe of this.#pipes) pipe.onRules()
  }

  /** Sets the rule for both directions. */
  setBetween(a: string, b: string, rule: LinkRule): void {
    this.set(a, b, rule)
    this.set(b, a, rule)
  }

  /** Closes the connections between two members, in the middle of a frame if one is in flight. */
  cut(a: string, b: string): void {
    for (const pipe of [...this.#pipes]) if (pipe.isBetween(a, b)) pipe.cut()
  }

  cutAll(): void {
    for (const pipe of [...this.#pipes]) pipe.cut()
  }

  heal(): void {
    this.#rules.clear()
    for (const pipe of [...this.#pipes]) pipe.onRules()
  }

  get connections(): number {
    return this.#pipes.size
  }

  async close(): Promise<void> {
    this.cutAll()
    const closed = [...this.#proxies.values()].map(
      ({ server }) => new Promise<void>((resolve) => server.close(() => resolve())),
    )
    await Promise.all(closed)
  }

  get #scheme(): string {
    return this.#certificates === undefined ? 'http' : 'https'
  }

  #proxyOf(name: string): MemberProxy {
    const proxy = this.#proxies.get(name)
    if (proxy === undefined) throw new Error(`${name} has no proxy`)
    return proxy
  }

  async #listen(name: string, port: number, memberPort: number): Promise<void> {
    const address = { host: isIP(this.host) === 0 ? PROXY_ADDRESS : this.host, port }
    const server = this.#listener((socket) => this.#accept(name, memberPort, socket))
    // A proxy that was replaced must not keep the process alive.
    await once(server.listen(address).unref(), 'listening')
    this.#proxies.set(name, { server, address, memberPort })
  }

  #listener(onSocket: (socket: Socket) => void): Server {
    if (this.#certificates === undefined) return createServer({ pauseOnConnect: true }, onSocket)
    const identity = tlsOptions(this.#certificates)
    const server = createSecureServer({ ...identity, requestCert: true }, onSocket)
    return server.on('tlsClientError', () => undefined) // the member may have been killed in the meantime
  }

  #connect(port: number): Socket {
    const place = { host: '127.0.0.1', port }
    if (this.#certificates === undefined) return connect(place)
    return connectSecurely({ ...place, ...tlsOptions(this.#certificates) })
  }

  #accept(to: string, port: number, socket: Socket): void {
    const pipe = new PeerPipe(to, () => this.#connect(port), socket, {
      nameOf: (id) => this.#names.get(id) ?? id,
      ruleOf: (from, target) => this.#rules.get(`${from}>${target}`) ?? PASS,
      onBytes: (count) => (this.bytesForwarded += count),
      onClosed: () => this.#pipes.delete(pipe),
    })
    this.#pipes.add(pipe)
    pipe.start()
  }
}

function tlsOptions({ authority, client }: ClientCertificates): {
  readonly ca: string
  readonly cert: string
  readonly key: string
} {
  return { ca: authority.cert, ...client }
}
