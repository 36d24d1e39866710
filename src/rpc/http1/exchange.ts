/** One HTTP/1.1 request and its response. */

import { STATUS_CODES } from 'node:http'
import { AssertionError } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import { BidiRequests, type BidiHost } from '../bidi-requests.ts'
import type {
  ConnectionInput,
  HttpBody,
  HttpHandler,
  HttpHeaders,
  HttpReply,
  HttpResponse,
} from '../http-exchange.ts'
import type { RequestStream } from '../request-stream.ts'
import { headerLines } from './header-lines.ts'
import type { PlainRequest } from './plain-request.ts'
import type { Holder } from '../account/holder.ts'

/** The connection, as an exchange sees it. */
export interface ExchangeHost {
  readonly logger: Logger
  readonly peerAddress: string
  readonly holder: Holder
  readonly isSecure: boolean
  readonly certificateName: string | undefined
  readonly input: ConnectionInput
  /** The header lines that describe the connection itself. */
  readonly connectionHeaders: string
  /** Returns false on backpressure. */
  send(bytes: Uint8Array): boolean
  /** Sends Latin-1 text. */
  sendText(text: string): void
  onExchangeEnd(): void
  destroy(): void
}

const NOTHING = Buffer.alloc(0)
const LAST_CHUNK = '0\r\n\r\n'
/** A larger chunk is not copied, because many streams may be sending the same one. */
const COPIED_BYTES_MAX = 16 * 1024

export class Exchange implements HttpResponse, BidiHost {
  /** The connection serves one request at a time. */
  readonly isCrowded = false
  readonly #host: ExchangeHost
  readonly #body = new BidiRequests(this)
  /** The response head, which is sent with the first chunk of the body. */
  #head = ''
  #isChunked = false
  #isBodiless = false
  #drainListener: (() => void) | undefined
  #goneListeners: (() => void)[] | undefined
  #isGone = false
  #isEnded = false

  constructor(host: ExchangeHost) {
    this.#host = host
  }

  run({ head, body }: PlainRequest, handler: HttpHandler): void {
    const { method, target, headers } = head
    const { peerAddress, isSecure, certificateName, input, holder } = this.#host
    const request = {
      method,
      target,
      headers,
      peerAddress,
      isSecure,
      certificateName,
      input,
      holder,
    }
    try {
      handler(request, this.#body as RequestStream<unknown> as HttpBody, this)
    } catch (thrown) {
      this.onThrown(thrown)
    }
    if (this.isOver) return
    if (body.length > 0) this.#body.add(body)
    this.#body.end()
  }

  // HttpResponse

  get isGone(): boolean {
    return this.#isGone
  }

  onGone(listener: () => void): void {
    if (this.#isGone) listener()
    else if (!this.#isEnded) (this.#goneListeners ??= []).push(listener)
  }

  start(status: number, headers: HttpHeaders): void {
    if (this.isOver) return
    this.#isBodiless = isBodiless(status)
    this.#isChunked = !this.#isBodiless && headers['content-length'] === undefined
    const encoding = this.#isChunked ? 'Transfer-Encoding: chunked\r\n' : ''
    this.#head = this.#headOf(status, headers, encoding)
  }

  /** Sends ASCII text as a string, which takes a third of the time of copying it to a buffer. */
  reply({ status, headers, body }: HttpReply): void {
    if (this.isOver) return
    const size = Buffer.byteLength(body)
    const head = this.#headOf(status, headers, `content-length: ${size}\r\n`)
    if (isBodiless(status)) this.#host.sendText(head)
    else if (size === body.length && typeof body === 'string') this.#host.sendText(head + body)
    else {
      this.#head = head
      this.#send(typeof body === 'string' ? Buffer.from(body) : body, '')
    }
    this.#finish()
  }

  write(bytes: Uint8Array): boolean {
    if (this.isOver) return false
    return this.#send(bytes, '')
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener
  }

  end(bytes: Uint8Array = NOTHING): void {
    if (this.isOver) return
    this.#send(bytes, this.#isChunked ? LAST_CHUNK : '')
    this.#finish()
  }

  cut(): void {
    if (this.isOver) return
    this.#isEnded = true
    this.#goneListeners = undefined
    this.#host.destroy()
  }

  // Events from the connection

  onDrained(): void {
    if (!this.isOver) this.#drainListener?.()
  }

  onClosed(): void {
    if (this.isOver) return
    this.#isGone = true
    const listeners = this.#goneListeners ?? []
    this.#goneListeners = undefined
    for (const listener of listeners) listener()
  }

  // BidiHost. The body is already complete, so there is no flow control.

  get isOver(): boolean {
    return this.#isGone || this.#isEnded
  }

  decode(bytes: Buffer): unknown {
    return bytes
  }

  credit(): void {}

  hold(): boolean {
    return true
  }

  onThrown(thrown: unknown): void {
    this.#host.logger.error('an HTTP request failed unexpectedly', { error: thrown })
    this.cut()
    if (thrown instanceof AssertionError) throw thrown
  }

  #finish(): void {
    this.#isEnded = true
    this.#goneListeners = undefined
    this.#host.onExchangeEnd()
  }

  #headOf(status: number, headers: HttpHeaders, more: string): string {
    const first = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n`
    return `${first}${headerLines(headers)}${more}${this.#host.connectionHeaders}\r\n`
  }

  /** Sends the head, if still unsent, and the bytes, chunked if necessary, in a single write. */
  #send(bytes: Uint8Array, last: string): boolean {
    const size = this.#isBodiless ? 0 : bytes.length
    const isChunk = this.#isChunked && size > 0
    const before = isChunk ? `${this.#head}${size.toString(16)}\r\n` : this.#head
    const after = isChunk ? `\r\n${last}` : last
    this.#head = ''
    if (isChunk && size > COPIED_BYTES_MAX) {
      this.#host.sendText(before)
      this.#host.send(bytes)
      return this.#host.send(Buffer.from(after, 'latin1'))
    }
    const all = Buffer.allocUnsafe(before.length + size + after.length)
    all.write(before, 'latin1')
    if (size > 0) all.set(bytes, before.length)
    all.write(after, before.length + size, 'latin1')
    return all.length === 0 || this.#host.send(all)
  }
}

function isBodiless(status: number): boolean {
  return status === 204 || status === 304
}
