/** The DNS server's UDP and TCP sockets at one address. */

import { createServer, type AddressInfo, type Server } from 'node:net'
import type { Clock, Logger } from '../../base/ports.ts'
import { DnsConnections, type ClosedDnsConnections } from './dns-connections.ts'
import type { DnsCounts } from './dns-counts.ts'
import type { DnsResponder } from './dns-responder.ts'
import { UdpListener } from './udp-listener.ts'
import type { ConnectionGuard, GuardedConnection } from '../../base/connection-guard.ts'

export interface DnsAddress {
  /** Empty for every interface. */
  readonly host: string
  /** 0 picks a free port. */
  readonly port: number
  /** An existing TCP listener whose socket is taken over. */
  readonly taken?: Server | undefined
}

export type DnsListening =
  | { readonly ok: true; readonly server: DnsServer }
  /** The system's error code, for example EADDRINUSE. */
  | { readonly ok: false; readonly code: string }

const BACKLOG = 4096
/** A port that is free for TCP may be in use for UDP. */
const PORT_ATTEMPTS = 10

type Write = (answer: Buffer) => void

export interface DnsServerParts {
  readonly responder: DnsResponder
  readonly counts: DnsCounts
  readonly closed: ClosedDnsConnections
  readonly guard: ConnectionGuard
  readonly logger: Logger
  readonly clock: Clock
}

export class DnsServer {
  readonly #parts: DnsServerParts
  readonly #tcp: Server
  /** Opened after the TCP listener, whose address and port it uses. */
  #udp: UdpListener | undefined
  #isClosed = false
  readonly #connections: DnsConnections

  private constructor(parts: DnsServerParts) {
    this.#parts = parts
    this.#connections = new DnsConnections(
      (question, write, client) => this.#answer(question, 'tcp', write, client),
      parts.closed,
      parts.guard,
    )
    this.#tcp = createServer({ noDelay: true }, (socket) =>
      parts.guard.run(socket, () => this.#connections.accept(socket)),
    )
  }

  static async listen(address: DnsAddress, parts: DnsServerParts): Promise<DnsListening> {
    for (let attempt = 1; ; attempt++) {
      const server = new DnsServer(parts)
      const code = await server.#listen(address)
      if (code === undefined) return { ok: true, server }
      await server.close()
      if (address.port !== 0 || code !== 'EADDRINUSE' || attempt === PORT_ATTEMPTS) {
        return { ok: false, code }
      }
    }
  }

  get port(): number {
    return (this.#tcp.address() as AddressInfo).port
  }

  /** Lets the process exit while the server is open. */
  unref(): void {
    this.#tcp.unref()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#connections.close()
    await Promise.all([new Promise((resolve) => this.#tcp.close(resolve)), this.#udp?.close()])
  }

  async #listen({ host, port, taken }: DnsAddress): Promise<string | undefined> {
    const at = host === '' ? {} : { host }
    const failure = await new Promise<string | undefined>((resolve) => {
      this.#tcp.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
      this.#tcp.listen(taken ?? { ...at, port }, BACKLOG, () => resolve(undefined))
    })
    if (failure !== undefined) return failure
    this.#udp = new UdpListener(this.port, {
      ...this.#parts,
      answer: (question, write, client) => this.#answer(question, 'udp', write, client),
    })
    return this.#udp.listen((this.#tcp.address() as AddressInfo).address)
  }

  /**
   * Answers one question. The caller's guard catches a synchronous exception, so this method
   * reports only the failure of an asynchronous answer.
   */
  #answer(
    message: Buffer,
    transport: 'udp' | 'tcp',
    write: Write,
    client: GuardedConnection,
  ): void {
    const answer = this.#parts.responder.respond(message, transport)
    if (Buffer.isBuffer(answer)) return this.#send(answer, write)
    answer
      ?.then((late) => this.#send(late, write))
      .catch((error: unknown) => this.#parts.guard.fail(client, error))
  }

  /** The server may have closed while a forwarder had the question. */
  #send(answer: Buffer, write: Write): void {
    if (this.#isClosed) return
    this.#parts.counts.count(answer)
    write(answer)
  }
}
