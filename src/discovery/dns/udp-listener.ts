/**
 * The UDP side of a DNS listener. Resolvers drop an answer unless it comes from the address that
 * they asked, and Node cannot tell which address a datagram was sent to. A wildcard listener
 * therefore has a socket for each local address. The wildcard socket only gets datagrams for
 * addresses that have none yet, and each of those starts a scan for new addresses.
 */

import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv4 } from 'node:net'
import type { Clock, Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { AnswerQuestion } from './dns-connections.ts'
import { localAddresses } from './local-addresses.ts'
import type { ConnectionGuard, GuardedConnection } from '../../base/connection-guard.ts'

/** The pause after a scan that found nothing, and the time for which a socket counts as new. */
const SCAN_PAUSE_MS = 1000
/** Limits the copies of an answer that are sent when the address that was asked is not known. */
const NEW_SOCKETS_MAX = 4
/** Linux's default holds about 250 questions; a proxy may ask for all its backends at once. */
const RECEIVE_BUFFER_BYTES = 2 * 1024 * 1024
const NO_ADDRESSES =
  'cannot list local addresses, so DNS answers may come from the wrong one; name each address in ' +
  '--listen-dns-urls'

export interface UdpListenerParts {
  readonly answer: AnswerQuestion
  readonly guard: ConnectionGuard
  readonly logger: Logger
  readonly clock: Clock
}

export class UdpListener {
  readonly #parts: UdpListenerParts
  readonly #port: number
  /** By address. The TCP listener keeps the process alive, so none of these does. */
  readonly #sockets = new Map<string, Socket>()
  /** The key of the wildcard socket, if there is one. */
  #wildcard: string | undefined
  #newSockets: { readonly address: string; readonly openedMs: number }[] = []
  #nextScanMs = -Infinity
  #hasWarned = false

  constructor(port: number, parts: UdpListenerParts) {
    this.#port = port
    this.#parts = parts
  }

  /** `address` may be 0.0.0.0 or ::. Returns the system's error code on failure. */
  async listen(address: string): Promise<string | undefined> {
    const failure = this.#open(address, false)
    if (failure !== undefined || (address !== '0.0.0.0' && address !== '::')) return failure
    // The exclusive socket has shown that the port is free. From here on our own sockets share it.
    await this.close()
    this.#wildcard = address
    this.#scan()
    return this.#open(address, true)
  }

  async close(): Promise<void> {
    const sockets = [...this.#sockets.values()]
    this.#sockets.clear()
    await Promise.all(sockets.map((socket) => once(socket.close(), 'close')))
  }

  /**
   * Binds synchronously, because the look-up answers at once. Returns the error code on failure.
   */
  #open(address: string, reuseAddr: boolean): string | undefined {
    let failure: string | undefined
    const family = isIPv4(address) ? 4 : 6
    const socket = createSocket({
      type: `udp${family}`,
      reuseAddr,
      // Every host here is an address: a look-up for each answer would take as long as the answer.
      lookup: (host, _options, callback) => callback(null, host, family),
    })
    socket.on('error', (error: NodeJS.ErrnoException) => (failure = error.code ?? error.message))
    socket.on('message', (question, client) => {
      // There is no connection to close, so an exception costs only the question.
      const asker = {
        remoteAddress: client.address,
        remotePort: client.port,
        destroy: () => undefined,
      }
      this.#parts.guard.run(asker, () => {
        if (address === this.#wildcard) this.#answerUnknown(question, client, address, asker)
        else this.#parts.answer(question, (answer) => this.#send(address, answer, client), asker)
      })
    })
    socket.once('listening', () => {
      this.#sockets.set(address, socket)
      enlargeBuffer(socket)
    })
    socket.bind({ address, port: this.#port, exclusive: true }).unref()
    if (failure !== undefined) socket.close()
    return failure
  }

  /**
   * Answers a question that arrived at the wildcard socket, so its destination is unknown. It was
   * probably one of the newest addresses, so each of them sends a copy of the answer, as does the
   * wildcard socket. The client ignores the copies from the wrong addresses.
   */
  #answerUnknown(
    question: Buffer,
    client: RemoteInfo,
    wildcard: string,
    asker: GuardedConnection,
  ): void {
    const nowMs = this.#parts.clock.nowMs()
    if (nowMs >= this.#nextScanMs) {
      const opened = this.#scan().map((address) => ({ address, openedMs: nowMs }))
      this.#newSockets = [...this.#newSockets, ...opened].slice(-NEW_SOCKETS_MAX)
      if (opened.length === 0) this.#nextScanMs = nowMs + SCAN_PAUSE_MS
    }
    const plain = { ...client, address: client.address.replace(/^::ffff:(?=.*\.)/, '') }
    const candidates = this.#newSockets
      .filter(({ openedMs }) => nowMs - openedMs < SCAN_PAUSE_MS)
      .filter(({ address }) => isIPv4(address) === isIPv4(plain.address))
    const send = (answer: Buffer): void => {
      for (const { address } of candidates.toReversed()) this.#send(address, answer, plain)
      this.#send(wildcard, answer, client)
    }
    this.#parts.answer(question, send, asker)
  }

  /**
   * Sends an answer from the socket at `from`, if that still exists. The address may have been
   * removed while a forwarder had the question.
   */
  #send(from: string, answer: Buffer, { address, port }: RemoteInfo): void {
    this.#sockets.get(from)?.send(answer, port, address)
  }

  /**
   * Opens a socket for each new local address, and closes those whose address is gone. Returns the
   * new addresses. An address that cannot be bound is tried again in the next scan.
   */
  #scan(): string[] {
    let addresses: ReadonlySet<string>
    try {
      addresses = localAddresses(this.#port)
    } catch (error) {
      if (!this.#hasWarned) this.#parts.logger.warn(NO_ADDRESSES, { error: reasonOf(error) })
      this.#hasWarned = true
      return []
    }
    for (const [address, socket] of this.#sockets) {
      if (address === this.#wildcard || addresses.has(address)) continue
      this.#sockets.delete(address)
      socket.close()
    }
    const missing = [...addresses].filter((address) => !this.#sockets.has(address))
    return missing.filter((address) => this.#open(address, true) === undefined)
  }
}

function enlargeBuffer(socket: Socket): void {
  try {
    socket.setRecvBufferSize(RECEIVE_BUFFER_BYTES)
  } catch {
    // Linux lowers the size to its maximum; other systems refuse it and keep their default.
  }
}
