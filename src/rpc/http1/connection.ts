/**
 * One HTTP/1.1 client connection. It serves plain requests itself, one at a time, in a third of the
 * time that node:http takes. At the first other request, node:http takes over the connection for
 * good.
 *
 *     socket ─► unread ─► request ─► exchange ─► text ─► socket
 *                 └ waits while a request is served, or the client is slow to read
 */

import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Logger } from '../../base/ports.ts'
import { NO_ADDRESS, remoteAddressOf } from '../../base/remote-address.ts'
import { certificateNameOf } from '../../tls/certificate-name.ts'
import { GatheredBytes } from '../gathered-bytes.ts'
import type { ConnectionInput, HttpHandler } from '../http-exchange.ts'
import type { Flushable, FlushQueue } from '../native/flush-queue.ts'
import { dateLine } from './date-line.ts'
import { EndedSocket } from './ended-socket.ts'
import { Exchange, type ExchangeHost } from './exchange.ts'
import { withCrlf } from './line-ends.ts'
import { readPlainRequest } from './plain-request.ts'
import type { Holder } from '../account/holder.ts'
import { holderOf } from '../account/socket-holders.ts'

/** Reading pauses once this many bytes are buffered behind an unanswered request. */
const UNREAD_BYTES_MAX = 64 * 1024
/** Responses from one turn are written together, up to this length. */
const TEXT_LENGTH_MAX = 64 * 1024

/** Limits on how long a connection waits for the client. */
export interface Timeouts {
  readonly headersTimeoutMs: number
  readonly bodyTimeoutMs: number
  readonly keepAliveTimeoutMs: number
}

export interface ConnectionParts extends Timeouts {
  readonly handler: HttpHandler
  readonly logger: Logger
  readonly maxHeaderBytes: number
  /** Shared by many connections, so that their responses are flushed together. */
  readonly flushes: FlushQueue
  /** Takes over the socket, which is paused and has its unread bytes put back. */
  readonly onOther: (socket: Socket | EndedSocket) => void
}

export class Http1Connection implements ExchangeHost, Flushable {
  readonly peerAddress: string
  readonly holder: Holder
  readonly isSecure: boolean
  readonly certificateName: string | undefined
  readonly #socket: Socket
  readonly #parts: ConnectionParts
  #exchange: Exchange | undefined
  readonly #unread = new GatheredBytes()
  /** Whether `#unread` starts with an incomplete request. */
  #hasBegun = false
  /** Complete responses that have not been written yet. */
  #text = ''
  #isScheduled = false
  #isCorked = false
  #isServing = false
  #isPaused = false
  /** No more requests will be served. */
  #isLeaving = false
  /** The client has half-closed the connection. */
  #hasEnded = false
  /** The socket is closing, or was handed over to node:http. */
  #isOver = false
  /** `#unread` holds an incomplete head. Further chunks do not extend its timeout. */
  #awaitsHead = false
  #waitedMs = 0
  readonly #onData = (chunk: Buffer): void => this.#read(chunk)
  readonly #onDrain = (): void => {
    if (this.#exchange === undefined) this.#proceed()
    else this.#exchange.onDrained()
  }
  readonly #onClose = (): void => this.#exchange?.onClosed()
  readonly #onEnd = (): void => {
    this.#hasEnded = true
    this.#proceed()
  }

  constructor(socket: Socket, parts: ConnectionParts) {
    this.#socket = socket
    this.#parts = parts
    this.peerAddress = remoteAddressOf(socket) ?? NO_ADDRESS
    this.holder = holderOf(socket)
    this.isSecure = (socket as Partial<TLSSocket>).encrypted === true
    this.certificateName = certificateNameOf(socket)
    socket.on('data', this.#onData)
    socket.on('drain', this.#onDrain)
    socket.on('end', this.#onEnd)
    socket.on('close', this.#onClose)
    socket.resume()
  }

  /** Closes the connection after the request that is being served or received. */
  close(): void {
    this.#isLeaving = true
    if (this.#exchange === undefined && this.#unread.size === 0) this.#finish()
  }

  /** Call every `intervalMs`. Returns the limit that the client has exceeded, if any. */
  tick(intervalMs: number): 'idle-timeout' | 'header-timeout' | 'body-timeout' | undefined {
    // A client may pause for a long time in the middle of reading a response.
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

  // ExchangeHost

  get input(): ConnectionInput {
    return this.#socket
  }

  get logger(): Logger {
    return this.#parts.logger
  }

  get connectionHeaders(): string {
    const isLast = this.#isLeaving || (this.#hasEnded && this.#unread.size === 0)
    if (isLast) return `${dateLine()}Connection: close\r\n`
    const seconds = Math.floor(this.#parts.keepAliveTimeoutMs / 1000)
    return `${dateLine()}Connection: keep-alive\r\nKeep-Alive: timeout=${seconds}\r\n`
  }

  send(bytes: Uint8Array): boolean {
    this.#schedule()
    if (!this.#isCorked) {
      this.#isCorked = true
      this.#socket.cork()
      this.#writeText()
    }
    return this.#socket.write(bytes)
  }

  sendText(text: string): void {
    this.#schedule()
    this.#text += text
    if (this.#isCorked || this.#text.length > TEXT_LENGTH_MAX) this.#writeText()
  }

  onExchangeEnd(): void {
    this.#exchange = undefined
    this.#waitedMs = 0
    if (this.#isLeaving) this.#finish()
    else if (!this.#isServing) this.#proceed()
  }

  // Flushable

  flush(): void {
    this.#isScheduled = false
    this.#writeText()
    if (!this.#isCorked) return
    this.#isCorked = false
    this.#socket.uncork()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    if (this.#isServing) this.#parts.flushes.afterReading(this)
    else this.#parts.flushes.add(this)
  }

  #writeText(): void {
    const text = this.#text
    if (text === '') return
    this.#text = ''
    this.#socket.write(text, 'latin1')
  }

  /** Whether parsing must wait: a request is being served, or the client is slow to read. */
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
    this.#proceed()
  }

  #proceed(): void {
    if (!this.#isBusy) {
      if (this.#unread.size > 0) this.#serve(this.#unread.take())
      else if (this.#hasEnded) this.#finish()
    }
    // Never pause unless busy: the rest of a request may be longer than the limit.
    const isPaused = this.#isBusy && this.#unread.size > UNREAD_BYTES_MAX
    if (isPaused === this.#isPaused || this.#isOver) return
    this.#isPaused = isPaused
    if (isPaused) this.#socket.pause()
    else this.#socket.resume()
  }

  /** Serves the requests in `bytes` until one does not complete synchronously. */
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
    if (this.#hasEnded) this.#proceed()
  }

  /** Pipelining clients may split a request at any byte. */
  #waitOrHandOver(
    what: 'begun' | 'cut' | 'incomplete' | undefined,
    bytes: Buffer,
    isBehindOthers: boolean,
  ): void {
    const shouldWait =
      what === 'begun'
        ? !this.#hasBegun
        : what === 'incomplete' || (what === 'cut' && isBehindOthers)
    if (shouldWait && !this.#hasEnded) {
      this.#hasBegun = true
      this.#awaitsHead = what !== 'begun'
      this.#unread.add(bytes)
    } else this.#handOver(bytes)
  }

  /**
   * Reads and discards further input: closing a socket with unread data resets the connection,
   * which loses the responses in flight.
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
