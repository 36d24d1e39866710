/**
 * A client's connection that speaks HTTP/1.1. As long as plain requests come, the connection answers
 * them itself, one after the other, in a third of the time that node:http takes. At the first that is
 * different node:http takes over, for the rest of it.
 *
 *     socket ─► unread ─► request ─► exchange ─► text ─► socket
 *                 └ waits while an answer is made, or the client does not take those before
 */

import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Logger } from '../../base/ports.ts'
import { NO_ADDRESS, remoteAddressOf } from '../../base/remote-address.ts'
import { certificateNameOf } from '../../tls/certificate-name.ts'
import { GatheredBytes } from '../gathered-bytes.ts'
import type { HttpHandler } from '../http-exchange.ts'
import type { Flushable, FlushQueue } from '../native/flush-queue.ts'
import { dateLine } from './date-line.ts'
import { EndedSocket } from './ended-socket.ts'
import { Exchange, type ExchangeHost } from './exchange.ts'
import { withCrlf } from './line-ends.ts'
import { readPlainRequest } from './plain-request.ts'

/** What a client may send before it has its answer. */
const UNREAD_BYTES_MAX = 64 * 1024
/** Answers of one turn leave together, up to this. */
const TEXT_LENGTH_MAX = 64 * 1024

/** How long a connection may wait for each thing that only the client can send. */
export interface Timeouts {
  readonly headersTimeoutMs: number
  readonly bodyTimeoutMs: number
  readonly keepAliveTimeoutMs: number
}

export interface ConnectionParts extends Timeouts {
  readonly handler: HttpHandler
  readonly logger: Logger
  readonly maxHeaderBytes: number
  /** Shared by many connections, whose answers leave together. */
  readonly flushes: FlushQueue
  /** Takes over: the bytes are put back, and the socket is paused. */
  readonly onOther: (socket: Socket | EndedSocket) => void
}

export class Http1Connection implements ExchangeHost, Flushable {
  readonly peerAddress: string
  readonly isSecure: boolean
  readonly certificateName: string | undefined
  readonly #socket: Socket
  readonly #parts: ConnectionParts
  #exchange: Exchange | undefined
  readonly #unread = new GatheredBytes()
  /** The rest of the request that begins `#unread` is waited for. */
  #hasBegun = false
  /** Whole answers that have not left yet. */
  #text = ''
  #isPlanned = false
  #isCorked = false
  #isServing = false
  #isPaused = false
  /** No more requests are answered. */
  #isLeaving = false
  /** No more requests will come. */
  #hasEnded = false
  /** The socket is being closed, or somebody else's. */
  #isOver = false
  /** The beginning of a head is in `#unread`. Further pieces do not extend its time. */
  #awaitsHead = false
  #waitedMs = 0
  readonly #onData = (chunk: Buffer): void => this.#read(chunk)
  readonly #onDrain = (): void => {
    if (this.#exchange === undefined) this.#goOn()
    else this.#exchange.onDrained()
  }
  readonly #onClose = (): void => this.#exchange?.onClosed()
  readonly #onEnd = (): void => {
    this.#hasEnded = true
    this.#goOn()
  }

  constructor(socket: Socket, parts: ConnectionParts) {
    this.#socket = socket
    this.#parts = parts
    this.peerAddress = remoteAddressOf(socket) ?? NO_ADDRESS
    this.isSecure = (socket as Partial<TLSSocket>).encrypted === true
    this.certificateName = certificateNameOf(socket)
    socket.on('data', this.#onData)
    socket.on('drain', this.#onDrain)
    socket.on('end', this.#onEnd)
    socket.on('close', this.#onClose)
    socket.resume()
  }

  /** The request that is being answered, or has begun to come, is the last. */
  close(): void {
    this.#isLeaving = true
    if (this.#exchange === undefined && this.#unread.size === 0) this.#finish()
  }

  /** Call every `intervalMs`. Returns the limit that the client has exceeded, if any. */
  tick(intervalMs: number): 'idle-timeout' | 'header-timeout' | 'body-timeout' | undefined {
    // A client may look at the beginning of an answer for long before it takes the rest.
    if (this.#exchange !== undefined || this.#socket.writableLength > 0) this.#waitedMs = 0
    const waitedMs = this.#waitedMs
    this.#waitedMs += intervalMs
    const { headersTimeoutMs, bodyTimeoutMs, keepAliveTimeoutMs } = this.#parts
    if (this.#unread.size === 0) return waitedMs >= keepAliveTimeoutMs ? 'idle-timeout' : undefined
    if (this.#awaitsHead) return waitedMs >= headersTimeoutMs ? 'header-timeout' : undefined
    return waitedMs >= bodyTimeoutMs ? 'body-timeout' : undefined
  }

  destroy(): void {
    this.#socket.destroy()
  }

  // From the exchange.

  get logger(): Logger {
    return this.#parts.logger
  }

  get connectionHeaders(): string {
    const isLast = this.#isLeaving || (this.#hasEnded && this.#unread.size === 0)
    if (isLast) return `${dateLine()}Connection: close\r\n`
    const seconds = Math.floor(this.#parts.keepAliveTimeoutMs / 1000)
    return `${dateLine()}Connection: keep-alive\r\nKeep-Alive: timeout=${seconds}\r\n`
  }

  send(bytes: Buffer): boolean {
    this.#plan()
    if (!this.#isCorked) {
      this.#isCorked = true
      this.#socket.cork()
      this.#writeText()
    }
    return this.#socket.write(bytes)
  }

  sendText(text: string): void {
    this.#plan()
    this.#text += text
    if (this.#isCorked || this.#text.length > TEXT_LENGTH_MAX) this.#writeText()
  }

  onExchangeEnd(): void {
    this.#exchange = undefined
    this.#waitedMs = 0
    if (this.#isLeaving) this.#finish()
    else if (!this.#isServing) this.#goOn()
  }

  // From the queue of flushes.

  flush(): void {
    this.#isPlanned = false
    this.#writeText()
    if (!this.#isCorked) return
    this.#isCorked = false
    this.#socket.uncork()
  }

  #plan(): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    if (this.#isServing) this.#parts.flushes.afterReading(this)
    else this.#parts.flushes.add(this)
  }

  #writeText(): void {
    const text = this.#text
    if (text === '') return
    this.#text = ''
    this.#socket.write(text, 'latin1')
  }

  /** Nothing is read now: an answer is being made, or the client does not take those before. */
  get #isBusy(): boolean {
    return this.#exchange !== undefined || this.#isOver || this.#socket.writableNeedDrain
  }

  #read(chunk: Buffer): void {
    if (this.#isOver) return
    if (!this.#awaitsHead) this.#waitedMs = 0
    if (this.#unread.size === 0 && !this.#isBusy) {
      this.#serve(chunk)
      return
    }
    this.#unread.add(chunk)
    this.#goOn()
  }

  #goOn(): void {
    if (!this.#isBusy) {
      if (this.#unread.size > 0) this.#serve(this.#unread.take())
      else if (this.#hasEnded) this.#finish()
    }
    // A connection that is not busy waits for the rest of a request, which may be long.
    const isPaused = this.#isBusy && this.#unread.size > UNREAD_BYTES_MAX
    if (isPaused === this.#isPaused || this.#isOver) return
    this.#isPaused = isPaused
    if (isPaused) this.#socket.pause()
    else this.#socket.resume()
  }

  /** Answers what is there, until one answer takes longer. */
  #serve(bytes: Buffer): void {
    let left = bytes
    this.#isServing = true
    do {
      const request = readPlainRequest(left, this.#parts.maxHeaderBytes)
      if (typeof request !== 'object') {
        const repaired = request === 'begun' ? undefined : withCrlf(left)
        if (repaired instanceof Buffer) {
          left = repaired
          continue
        }
        this.#waitOrHandOver(repaired === 'incomplete' ? repaired : request, left, left !== bytes)
        break
      }
      this.#hasBegun = this.#awaitsHead = false
      if (request.end < left.length) this.#unread.add(left.subarray(request.end))
      this.#exchange = new Exchange(this)
      this.#exchange.run(request, this.#parts.handler)
      if (this.#isBusy) break
      left = this.#unread.take()
    } while (left.length > 0)
    this.#isServing = false
    if (this.#hasEnded) this.#goOn()
  }

  /** Clients that send many requests at once cut them anywhere. */
  #waitOrHandOver(
    what: 'begun' | 'cut' | 'incomplete' | undefined,
    bytes: Buffer,
    isBehindOthers: boolean,
  ): void {
    const isWorthIt =
      what === 'begun'
        ? !this.#hasBegun
        : what === 'incomplete' || (what === 'cut' && isBehindOthers)
    if (isWorthIt && !this.#hasEnded) {
      this.#hasBegun = true
      this.#awaitsHead = what !== 'begun'
      this.#unread.add(bytes)
    } else this.#handOver(bytes)
  }

  /**
   * What the client still sends is read and forgotten: a socket that is closed before it was read takes
   * back answers that are on their way.
   */
  #finish(): void {
    this.#isOver = true
    this.flush()
    this.#unread.take()
    this.#socket.resume()
    this.#socket.destroySoon()
  }

  #handOver(bytes: Buffer): void {
    const socket = this.#socket
    this.#isOver = true
    this.flush()
    socket.off('data', this.#onData)
    socket.off('drain', this.#onDrain)
    socket.off('end', this.#onEnd)
    socket.off('close', this.#onClose)
    if (this.#hasEnded) {
      this.#parts.onOther(new EndedSocket(socket, bytes))
      return
    }
    socket.pause()
    socket.unshift(bytes)
    this.#parts.onOther(socket)
  }
}
