/** The sockets of the DNS server: UDP and TCP at one address. */

import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { createServer, type AddressInfo, type Server } from 'node:net'
import type { Logger } from '../../base/ports.ts'
import { DnsConnections } from './dns-connections.ts'
import type { DnsCounts } from './dns-counts.ts'
import type { DnsResponder } from './dns-responder.ts'

export interface DnsAddress {
  /** Empty for every interface. */
  readonly host: string
  /** 0 for any that is free. */
  readonly port: number
  /** What listens there already by TCP, and gives its place away. */
  readonly taken?: Server | undefined
}

export type DnsListening =
  | { readonly ok: true; readonly server: DnsServer }
  /** The system's, for example EADDRINUSE. */
  | { readonly ok: false; readonly code: string }

const CONNECTIONS_MAX = 200
/** A free port for TCP may be taken for UDP. */
const PORT_ATTEMPTS = 10

type Write = (answer: Buffer) => void

export interface DnsServerParts {
  readonly responder: DnsResponder
  readonly counts: DnsCounts
  readonly logger: Logger
}

export class DnsServer {
  readonly #parts: DnsServerParts
  readonly #tcp: Server
  /** Opened behind the other, whose port and family it has. */
  #udp: UdpSocket | undefined
  #isClosed = false
  readonly #connections = new DnsConnections((question, write) => {
    this.#answer(question, 'tcp', write)
  })

  private constructor(parts: DnsServerParts) {
    this.#parts = parts
    this.#tcp = createServer({ noDelay: true }, (socket) => this.#connections.accept(socket))
    this.#tcp.maxConnections = CONNECTIONS_MAX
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

  /** The process may end although this is open. */
  unref(): void {
    this.#udp?.unref()
    this.#tcp.unref()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#connections.close()
    await Promise.all([closed(this.#tcp), this.#udp && closed(this.#udp)])
  }

  async #listen({ host, port, taken }: DnsAddress): Promise<string | undefined> {
    const at = host === '' ? {} : { host }
    const failure = await bound(this.#tcp, (onBound) =>
      this.#tcp.listen(taken ?? { ...at, port }, onBound),
    )
    if (failure !== undefined) return failure
    const { family } = this.#tcp.address() as AddressInfo
    const udp = this.#openUdp(family === 'IPv6' ? 'udp6' : 'udp4')
    this.#udp = udp
    const address = host === '' ? {} : { address: host }
    return bound(udp, (onBound) => udp.bind({ ...address, port: this.port }, onBound))
  }

  #openUdp(type: 'udp4' | 'udp6'): UdpSocket {
    const family = type === 'udp6' ? 6 : 4
    const udp = createSocket({
      type,
      // Everybody here has an address: a look-up for each answer would take as long as the answer.
      lookup: (host, _options, callback) => callback(null, host, family),
    })
    udp.on('message', (message, { address: host, port }) => {
      this.#answer(message, 'udp', (answer) => udp.send(answer, port, host))
    })
    return udp
  }

  #answer(message: Buffer, transport: 'udp' | 'tcp', write: Write): void {
    try {
      const answer = this.#parts.responder.respond(message, transport)
      if (Buffer.isBuffer(answer)) this.#send(answer, write)
      else if (answer !== undefined) void this.#sendLater(answer, write)
    } catch (error) {
      this.#fail(error)
    }
  }

  #send(answer: Buffer, write: Write): void {
    this.#parts.counts.count(answer)
    write(answer)
  }

  async #sendLater(answer: Promise<Buffer>, write: Write): Promise<void> {
    try {
      const late = await answer
      // It may come when nobody is there any more.
      if (!this.#isClosed) this.#send(late, write)
    } catch (error) {
      this.#fail(error)
    }
  }

  #fail(error: unknown): void {
    this.#parts.logger.error('a DNS question failed unexpectedly', { error })
  }
}

/** The system's code when it did not work. */
function bound(
  socket: UdpSocket | Server,
  bind: (onBound: () => void) => void,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
    bind(() => resolve(undefined))
  })
}

function closed(socket: UdpSocket | Server): Promise<void> {
  return new Promise((resolve) => {
    try {
      socket.close(() => resolve())
    } catch {
      resolve() // it was never open
    }
  })
}
