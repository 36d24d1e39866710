/** A gRPC server on loopback whose responses the test writes. */

import { once } from 'node:events'
import { createServer, type ServerHttp2Stream, type Settings } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'

interface MockOptions {
  readonly host?: string
  readonly port?: number
  readonly settings?: Settings
}

/** Returns the address. `onCall` gets the method's name, such as "Put", with the first request. */
export async function mockMember(
  onCall: (method: string, stream: ServerHttp2Stream, request: Buffer) => void,
  { host = '127.0.0.1', port = 0, settings = {} }: MockOptions = {},
): Promise<string> {
  const server = createServer({ settings }).on('stream', (stream, headers) => {
    stream.on('error', () => undefined)
    const method = headers[':path']!.split('/').at(-1)!
    stream.once('data', (frame: Buffer) => onCall(method, stream, frame.subarray(5)))
  })
  await once(server.listen(port, host), 'listening')
  onTestFinished(() => void server.close())
  return `${host}:${(server.address() as AddressInfo).port}`
}

/** The message must be shorter than 256 bytes. */
export function frameOf(message: Uint8Array): Buffer {
  return Buffer.of(0, 0, 0, 0, message.length, ...message)
}

export function answer(stream: ServerHttp2Stream, message: Uint8Array = Buffer.of()): void {
  stream.respond({}, { waitForTrailers: true })
  stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 }))
  stream.end(frameOf(message))
}

export function refuse(stream: ServerHttp2Stream, error: { code: number; message: string }): void {
  stream.respond({ 'grpc-status': error.code, 'grpc-message': error.message }, { endStream: true })
}
