/**
 * A minimal HTTP/2 client connection for gRPC calls of up to 64 KiB, which costs a fraction of
 * the server's CPU time. Calls started in one turn are sent in one write. The receive windows are
 * as large as the protocol allows, so this client never slows the server down. It obeys the
 * server's windows and stream limit.
 */

import net from 'node:net'
import tls from 'node:tls'
import { assert } from '../../src/base/assert.ts'
import {
  FrameReader,
  connectionPreface,
  defaultWindowBytes,
  encodeFrame,
  encodeSettings,
  encodeWindowUpdate,
  frameFlag,
  frameHeaderBytes,
  frameType,
  settingId,
} from './frames.ts'
import { HpackDecoder } from './hpack-decoder.ts'
import type { HeaderField } from './hpack-decoder.ts'
import type { Request } from './request.ts'

/** gRPC's code for a failed connection, or for a response without a status. */
export const statusUnavailable = 14
export const statusUnknown = 2

const largestWindowBytes = 2 ** 31 - 1
/** Top the connection's receive window up when this much has been read. */
const windowTopUpBytes = 2 ** 28
const outputChunkBytes = 65_536

export interface CallListener {
  /**
   * Receives a chunk of the response's DATA, with the gRPC prefix. Valid only during the callback.
   */
  onData?(bytes: Buffer, start: number, end: number): void
  /**
   * Called exactly once, when the call ends. `status` is the gRPC code, `message` its
   * percent-encoded text, `bytes` the DATA received, and `at` the `performance.now()` when the
   * response arrived.
   */
  onEnd(status: number, message: string, bytes: number, at: number): void
}

/** A streaming call on which every request gets one response. */
export interface OpenCall {
  /** Sends only the request's message. Its bytes are copied at once. */
  send(request: Request): void
}

interface Stream {
  readonly listener: CallListener
  status: number
  message: string
  bytes: number
}

interface WaitingCall extends Request {
  readonly listener: CallListener
}

export class GrpcConnection {
  readonly #socket: net.Socket
  readonly #hpack = new HpackDecoder()
  readonly #streams = new Map<number, Stream>()
  readonly #waiting: WaitingCall[] = []
  /** The later frames of a long request, while they wait for the connection's window. */
  readonly #unsent: { readonly streamId: number; readonly frame: Buffer }[] = []
  readonly #onSettings: () => void
  #nextStreamId = 1
  #closedBy: string | undefined
  // The reason why the server accepts no new calls. Calls in flight still complete.
  #leavingBy: string | undefined
  // The server's limits.
  #sendWindow = defaultWindowBytes
  #streamWindow = defaultWindowBytes
  #maxConcurrentStreams = largestWindowBytes
  // DATA read since the connection's window was last topped up.
  #readBytes = 0
  // Output of this turn: bytes [#outputStart, #outputEnd) of #output.
  #output = Buffer.allocUnsafeSlow(outputChunkBytes)
  #outputStart = 0
  #outputEnd = 0
  #isFlushPlanned = false
  // The header block being gathered, when it spans frames.
  #headerParts: Buffer[] = []
  #headerEndsStream = false
  #arrivedAt = 0
  // The stream whose header block is being decoded.
  #decoding: Stream | undefined
  readonly #onField = (field: HeaderField): void => {
    if (this.#decoding === undefined) return
    if (field.name === 'grpc-status') this.#decoding.status = Number(field.value)
    else if (field.name === 'grpc-message') this.#decoding.message = field.value
  }

  private constructor(socket: net.Socket, onSettings: () => void) {
    this.#socket = socket
    this.#onSettings = onSettings
    socket.setNoDelay(true)
    socket.on('error', (error) => this.#fail(error.message))
    socket.on('close', () => this.#fail('connection closed'))
    socket.write(connectionPreface)
    socket.write(
      encodeSettings([
        [settingId.enablePush, 0],
        [settingId.initialWindowSize, largestWindowBytes],
      ]),
    )
    socket.write(encodeWindowUpdate(0, largestWindowBytes - defaultWindowBytes))
  }

  /**
   * Resolves when the server has sent its settings, and rejects if it is unreachable. Uses TLS if
   * given a certificate to trust.
   */
  static connect(host: string, port: number, certificate?: string): Promise<GrpcConnection> {
    return new Promise((resolve, reject) => {
      const isSecure = certificate !== undefined
      let connection: GrpcConnection | undefined
      const reader = new FrameReader((type, flags, streamId, bytes, start, end) => {
        if (connection !== undefined) {
          connection.#onFrame(type, flags, streamId, bytes, start, end)
        }
      })
      const onread = {
        buffer: () => reader.room(),
        callback: (length: number) => {
          if (connection !== undefined) connection.#read(() => reader.onRead(length))
          return true
        },
      }
      const socket = isSecure
        ? tls.connect({ host, port, ca: certificate, ALPNProtocols: ['h2'] })
        : net.connect({ host, port, onread })
      const onEarlyEnd = (error?: unknown): void =>
        reject(new Error(`no HTTP/2 server at ${host}:${port}`, { cause: error }))
      socket.once('error', onEarlyEnd)
      socket.once('close', onEarlyEnd)
      socket.once(isSecure ? 'secureConnect' : 'connect', () => {
        const opened = new GrpcConnection(socket, () => {
          socket.off('error', onEarlyEnd)
          socket.off('close', onEarlyEnd)
          resolve(opened)
        })
        connection = opened
        if (isSecure) socket.on('data', (chunk) => opened.#read(() => reader.push(chunk)))
      })
    })
  }

  /** Whether the connection refuses new calls. */
  get isClosed(): boolean {
    return (this.#closedBy ?? this.#leavingBy) !== undefined
  }

  /** Starts a call; the request's bytes are copied at once and may be changed afterwards. */
  call(request: Request, listener: CallListener): void {
    let bytes = request.flowBytes
    for (const { length } of request.moreFrames) bytes += length - frameHeaderBytes
    assert(bytes <= this.#streamWindow, 'the request fits the stream window')
    const closedBy = this.#closedBy ?? this.#leavingBy
    if (closedBy !== undefined) {
      listener.onEnd(statusUnavailable, closedBy, 0, performance.now())
    } else if (this.#waiting.length > 0 || !this.#canSend(request.flowBytes)) {
      this.#waiting.push({ ...request, frames: Buffer.from(request.frames), listener })
    } else {
      this.#send(request, listener)
    }
  }

  /**
   * Starts a call that stays open after its first request. Use it only for a few small messages in
   * flight: it assumes that the server tops up the stream's window in time.
   */
  open(request: Request, listener: CallListener): OpenCall {
    assert(this.#canSend(request.flowBytes), 'an open call is not made to wait')
    const streamId = this.#nextStreamId
    const flagsAt = request.dataOffset + 4
    const frames = Buffer.from(request.frames)
    frames[flagsAt] = 0
    this.#send({ ...request, frames }, listener)
    return { send: (next) => this.#sendMessage(streamId, next) }
  }

  /** Closes the connection. Calls in flight end with UNAVAILABLE. */
  close(): void {
    this.#fail('closed by this client')
    this.#socket.destroy()
  }

  #canSend(flowBytes: number): boolean {
    if (this.#unsent.length > 0) return false
    return flowBytes <= this.#sendWindow && this.#streams.size < this.#maxConcurrentStreams
  }

  #send({ frames, dataOffset, flowBytes, moreFrames }: Request, listener: CallListener): void {
    const streamId = this.#nextStreamId
    this.#nextStreamId += 2
    this.#sendWindow -= flowBytes
    this.#streams.set(streamId, { listener, status: -1, message: '', bytes: 0 })
    const at = this.#reserve(frames.length)
    frames.copy(this.#output, at)
    this.#output.writeUInt32BE(streamId, at + 5)
    this.#output.writeUInt32BE(streamId, at + dataOffset + 5)
    for (const frame of moreFrames) this.#unsent.push({ streamId, frame })
    this.#sendUnsent()
  }

  #sendUnsent(): void {
    while (this.#unsent.length > 0) {
      const { streamId, frame } = this.#unsent[0]!
      if (frame.length - frameHeaderBytes > this.#sendWindow) return
      this.#unsent.shift()
      this.#sendWindow -= frame.length - frameHeaderBytes
      this.#write(frame)
      this.#output.writeUInt32BE(streamId, this.#outputEnd - frame.length + 5)
    }
  }

  #sendMessage(streamId: number, { frames, dataOffset, flowBytes }: Request): void {
    if (this.#closedBy !== undefined) return
    this.#sendWindow -= flowBytes
    const at = this.#reserve(frames.length - dataOffset)
    frames.copy(this.#output, at, dataOffset)
    this.#output[at + 4] = 0
    this.#output.writeUInt32BE(streamId, at + 5)
  }

  #sendWaiting(): void {
    this.#sendUnsent()
    let sent = 0
    while (sent < this.#waiting.length && this.#canSend(this.#waiting[sent]!.flowBytes)) {
      const call = this.#waiting[sent++]!
      this.#send(call, call.listener)
    }
    this.#waiting.splice(0, sent)
  }

  /** Reserves `length` bytes of output, schedules a flush, and returns their offset. */
  #reserve(length: number): number {
    if (this.#outputEnd + length > this.#output.length) {
      this.#flush()
      this.#output = Buffer.allocUnsafeSlow(Math.max(outputChunkBytes, length))
      this.#outputStart = 0
      this.#outputEnd = 0
    }
    const at = this.#outputEnd
    this.#outputEnd += length
    if (!this.#isFlushPlanned) {
      this.#isFlushPlanned = true
      queueMicrotask(() => this.#flush())
    }
    return at
  }

  // Uses a new range each time, because the socket may still hold the previous one.
  #flush(): void {
    this.#isFlushPlanned = false
    if (this.#outputStart === this.#outputEnd) return
    if (!this.#socket.destroyed) {
      this.#socket.write(this.#output.subarray(this.#outputStart, this.#outputEnd))
    }
    this.#outputStart = this.#outputEnd
  }

  #write(frame: Buffer): void {
    const at = this.#reserve(frame.length) // may replace #output, so it comes first
    frame.copy(this.#output, at)
  }

  #read(cut: () => void): void {
    this.#arrivedAt = performance.now()
    try {
      cut()
    } catch (error) {
      this.#fail(String(error))
      this.#socket.destroy()
    }
  }

  #onFrame(
    type: number,
    flags: number,
    streamId: number,
    bytes: Buffer,
    start: number,
    end: number,
  ): void {
    switch (type) {
      case frameType.data:
        return this.#onData(flags, streamId, bytes, start, end)
      case frameType.headers:
        this.#headerEndsStream = (flags & frameFlag.endStream) !== 0
        return this.#onHeaders(flags, streamId, bytes, ...unpadded(flags, bytes, start, end))
      case frameType.continuation:
        return this.#onHeaders(flags, streamId, bytes, start, end)
      case frameType.settings:
        return this.#onServerSettings(flags, bytes, start, end)
      case frameType.ping:
        if ((flags & frameFlag.ack) === 0) {
          this.#write(encodeFrame(frameType.ping, frameFlag.ack, 0, bytes.subarray(start, end)))
        }
        return
      case frameType.windowUpdate:
        // A request fits the stream's initial window, so only the connection's window matters.
        if (streamId === 0) this.#sendWindow += bytes.readUInt32BE(start)
        return this.#sendWaiting()
      case frameType.resetStream:
        return this.#end(streamId, `stream reset with code ${bytes.readUInt32BE(start)}`)
      case frameType.goAway:
        return this.#leave(`server went away with code ${bytes.readUInt32BE(start + 4)}`)
    }
  }

  #onData(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    this.#readBytes += end - start
    if (this.#readBytes >= windowTopUpBytes) {
      this.#write(encodeWindowUpdate(0, this.#readBytes))
      this.#readBytes = 0
    }
    const stream = this.#streams.get(streamId)
    if (stream === undefined) return
    const padding = (flags & frameFlag.padded) === 0 ? 0 : bytes[start]! + 1
    const from = padding === 0 ? start : start + 1
    const to = padding === 0 ? end : end - padding + 1
    stream.bytes += to - from
    stream.listener.onData?.(bytes, from, to)
    if ((flags & frameFlag.endStream) !== 0) this.#end(streamId, 'no trailers')
  }

  #onHeaders(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    this.#decoding = this.#streams.get(streamId)
    if ((flags & frameFlag.endHeaders) === 0) {
      this.#headerParts.push(Buffer.from(bytes.subarray(start, end)))
      return
    }
    if (this.#headerParts.length === 0) this.#hpack.decode(bytes, start, end, this.#onField)
    else {
      const block = Buffer.concat([...this.#headerParts, bytes.subarray(start, end)])
      this.#headerParts = []
      this.#hpack.decode(block, 0, block.length, this.#onField)
    }
    if (this.#headerEndsStream) this.#end(streamId, '')
  }

  #onServerSettings(flags: number, bytes: Buffer, start: number, end: number): void {
    if ((flags & frameFlag.ack) !== 0) return
    for (let offset = start; offset + 6 <= end; offset += 6) {
      const id = bytes.readUInt16BE(offset)
      const value = bytes.readUInt32BE(offset + 2)
      // Under many large writes Quorate lowers the window, but still accepts the first one.
      if (id === settingId.initialWindowSize)
        this.#streamWindow = Math.max(this.#streamWindow, value)
      else if (id === settingId.maxConcurrentStreams) this.#maxConcurrentStreams = value
    }
    this.#write(encodeFrame(frameType.settings, frameFlag.ack, 0, Buffer.alloc(0)))
    this.#onSettings()
  }

  /** Ends a call with the status from its headers, or fails it with `reason` if there is none. */
  #end(streamId: number, reason: string): void {
    const stream = this.#streams.get(streamId)
    if (stream === undefined) return
    this.#streams.delete(streamId)
    const status = stream.status < 0 ? statusUnknown : stream.status
    const message = stream.status < 0 ? reason : stream.message
    stream.listener.onEnd(status, message, stream.bytes, this.#arrivedAt)
    if (this.#waiting.length > 0) this.#sendWaiting()
    if (this.#leavingBy !== undefined) this.#leaveWhenIdle()
  }

  /** Handles a server shutdown: fails queued calls now, and closes after the others complete. */
  #leave(reason: string): void {
    this.#leavingBy ??= reason
    const waiting = this.#waiting.splice(0)
    const now = performance.now()
    for (const { listener } of waiting) listener.onEnd(statusUnavailable, reason, 0, now)
    this.#leaveWhenIdle()
  }

  #leaveWhenIdle(): void {
    if (this.#streams.size === 0) this.close()
  }

  #fail(reason: string): void {
    if (this.#closedBy !== undefined) return
    this.#closedBy = reason
    const now = performance.now()
    const open = [...this.#streams.values(), ...this.#waiting]
    this.#streams.clear()
    this.#waiting.length = 0
    for (const { listener } of open) listener.onEnd(statusUnavailable, reason, 0, now)
  }
}

/** Returns the header block within a HEADERS payload. */
function unpadded(flags: number, bytes: Buffer, start: number, end: number): [number, number] {
  const hasPadding = (flags & frameFlag.padded) !== 0
  const from = start + (hasPadding ? 1 : 0) + ((flags & frameFlag.priority) === 0 ? 0 : 5)
  return [from, hasPadding ? end - bytes[start]! : end]
}
