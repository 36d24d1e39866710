/**
 * An independent gRPC client. It loads the .proto files at run time with a library that the
 * server's codec does not use, so a bug in one cannot hide a bug in the other.
 *
 * Messages are plain objects: 64-bit integers are decimal strings, bytes are Buffers, and enums are
 * names (or numbers, if unknown). Absent scalars have their defaults and absent messages are null.
 * Each oneof has a field that names the member that is set.
 */

import * as grpc from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'
import type { PackageDefinition } from '@grpc/proto-loader'
import { existsSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { ClientCertificates } from '../certificates.ts'
import { PATIENCE_MS } from '../patience.ts'

// A response is whatever the server sent: tests look into it and compare it.
// eslint-disable-next-line typescript/no-explicit-any
export type Message = Record<string, any>

export type CallResult =
  | { ok: true; response: Message }
  | { ok: false; code: number; message: string }

export interface CallOptions {
  readonly deadlineMs?: number
  readonly metadata?: Readonly<Record<string, string>>
}

export interface OpenCall {
  readonly result: Promise<CallResult>
  cancel(): void
}

type Methods = ReadonlyMap<string, grpc.MethodDefinition<Message, Message>>

/** Cached, because loading takes longer than most calls. */
let loaded: Methods | undefined

/** Full method paths to definitions, from every .proto file in the folder. */
export function loadMethods(): Methods {
  return (loaded ??= readMethods())
}

function readMethods(): Methods {
  const methods = new Map<string, grpc.MethodDefinition<Message, Message>>()
  for (const definition of Object.values(loadProtos())) {
    if (definition.format !== undefined) continue // a message or an enum, not a service
    for (const method of Object.values(definition as grpc.ServiceDefinition)) {
      methods.set(method.path, method as grpc.MethodDefinition<Message, Message>)
    }
  }
  return methods
}

function loadProtos(): PackageDefinition {
  const folder =
    process.env['QUORATE_TEST_PROTO'] ?? fileURLToPath(new URL('../../../proto', import.meta.url))
  const files = existsSync(folder) ? readdirSync(folder, { recursive: true }).map(String) : []
  const protos = files.filter((file) => file.endsWith('.proto')).toSorted()
  if (protos.length === 0) throw new Error(`no .proto files in ${folder}`)
  return loadSync(protos, {
    includeDirs: [folder],
    keepCase: true,
    longs: String,
    enums: String,
    defaults: true,
    oneofs: true,
  })
}

export class GrpcClient {
  readonly #client: grpc.Client
  readonly #methods = loadMethods()

  /**
   * `endpoint` is host:port. With certificates the client uses TLS. Its message size limits are
   * large, so that only the server's limits apply.
   */
  constructor(endpoint: string, certificates?: ClientCertificates) {
    this.#client = new grpc.Client(endpoint, grpcCredentials(certificates), {
      'grpc.max_receive_message_length': -1,
      'grpc.max_send_message_length': -1,
      'grpc.enable_retries': 0,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 500,
      ...serverName(certificates),
    })
  }

  /** `method` as in "KV.Range" (package etcdserverpb) or a full "/package.Service/Method". */
  async call(method: string, request: Message, options: CallOptions = {}): Promise<CallResult> {
    return await this.begin(method, request, options).result
  }

  /** Starts a call that the test can await later, or cancel. */
  begin(method: string, request: Message, options: CallOptions = {}): OpenCall {
    const definition = this.#definition(method)
    let call: grpc.ClientUnaryCall | undefined
    const result = new Promise<CallResult>((resolve) => {
      call = this.#client.makeUnaryRequest(
        definition.path,
        definition.requestSerialize,
        definition.responseDeserialize,
        request,
        metadataOf(options),
        callOptions(options),
        (error, response) => {
          if (error !== null) resolve({ ok: false, code: error.code, message: error.details })
          else resolve({ ok: true, response: response ?? {} })
        },
      )
    })
    return { result, cancel: () => call?.cancel() }
  }

  /** The response of a call that must succeed. */
  async ok(method: string, request: Message, options: CallOptions = {}): Promise<Message> {
    const result = await this.call(method, request, options)
    if (result.ok) return result.response
    throw new Error(`${method} failed with ${result.code}: ${result.message}`)
  }

  /** A bidirectional stream, or a server stream with one request written and half-closed. */
  stream(method: string, ...requests: readonly Message[]): TestStream {
    return this.#open(method, requests, {})
  }

  /** A stream that may stay open longer than a call. */
  longStream(method: string, deadlineMs: number, ...requests: readonly Message[]): TestStream {
    return this.#open(method, requests, { deadlineMs })
  }

  /** A unary call with raw bytes to any path, for methods that no .proto knows. */
  async raw(path: string, body: Buffer): Promise<CallResult> {
    return await new Promise((resolve) => {
      const same = (bytes: Buffer): Buffer => bytes
      this.#client.makeUnaryRequest(path, same, same, body, callOptions({}), (error, bytes) => {
        if (error !== null) resolve({ ok: false, code: error.code, message: error.details })
        else resolve({ ok: true, response: { bytes } })
      })
    })
  }

  close(): void {
    this.#client.close()
  }

  #open(method: string, requests: readonly Message[], options: CallOptions): TestStream {
    const definition = this.#definition(method)
    const deadline = callOptions(options)
    if (definition.requestStream) {
      const call = this.#client.makeBidiStreamRequest(
        definition.path,
        definition.requestSerialize,
        definition.responseDeserialize,
        new grpc.Metadata(),
        deadline,
      )
      for (const request of requests) call.write(request)
      return new TestStream(call)
    }
    const call = this.#client.makeServerStreamRequest(
      definition.path,
      definition.requestSerialize,
      definition.responseDeserialize,
      requests[0] ?? {},
      new grpc.Metadata(),
      deadline,
    )
    return new TestStream(call)
  }

  #definition(method: string): grpc.MethodDefinition<Message, Message> {
    const path = method.startsWith('/') ? method : `/etcdserverpb.${method.replace('.', '/')}`
    const definition = this.#methods.get(path)
    if (definition === undefined) throw new Error(`no method ${path} in the .proto files`)
    return definition
  }
}

/** Reads a stream's messages one at a time, and then its status. */
export class TestStream {
  readonly #call: grpc.ClientReadableStream<Message> & {
    write?(message: Message): boolean
    end?(): void
  }
  readonly #messages: Message[] = []
  #wake: (() => void) | undefined
  readonly ended: Promise<{ code: number; message: string }>

  constructor(call: grpc.ClientReadableStream<Message>) {
    this.#call = call
    call.on('data', (message: Message) => {
      this.#messages.push(message)
      this.#wake?.()
    })
    this.ended = new Promise((resolve) => {
      call.on('error', () => undefined) // the status tells the same
      call.on('status', (status: grpc.StatusObject) => {
        resolve({ code: status.code, message: status.details })
      })
    })
  }

  write(message: Message): void {
    this.#call.write?.(message)
  }

  /** The next message, or the status when the stream ends first. */
  async next(): Promise<Message | { code: number; message: string }> {
    const ready = this.#messages.shift()
    if (ready !== undefined) return ready
    const arrived = new Promise<'arrived'>((resolve) => {
      this.#wake = () => resolve('arrived')
    })
    const winner = await Promise.race([arrived, this.ended])
    this.#wake = undefined
    return this.#messages.shift() ?? (winner as { code: number; message: string })
  }

  /** Half-closes the stream. Responses still arrive. */
  halfClose(): void {
    this.#call.end?.()
  }

  /** Stops reading: the connection's windows fill up. */
  pause(): void {
    this.#call.pause()
  }

  resume(): void {
    this.#call.resume()
  }

  cancel(): void {
    this.#call.cancel()
  }
}

/** Returns TLS credentials if there are certificates, or else insecure ones. */
export function grpcCredentials(
  certificates: ClientCertificates | undefined,
): grpc.ChannelCredentials {
  if (certificates === undefined) return grpc.credentials.createInsecure()
  const { authority, client } = certificates
  const [ca, key, cert] = [authority.cert, client.key, client.cert].map((pem) => Buffer.from(pem))
  return grpc.credentials.createSsl(ca, key, cert)
}

/**
 * Overrides the TLS server name. By default the library sends the IP address, which Node 26
 * rejects.
 */
export function serverName(certificates: ClientCertificates | undefined): grpc.ChannelOptions {
  return certificates === undefined ? {} : { 'grpc.ssl_target_name_override': 'localhost' }
}

function metadataOf(options: CallOptions): grpc.Metadata {
  const metadata = new grpc.Metadata()
  for (const [name, value] of Object.entries(options.metadata ?? {})) metadata.set(name, value)
  return metadata
}

function callOptions(options: CallOptions): grpc.CallOptions {
  return { deadline: Date.now() + (options.deadlineMs ?? PATIENCE_MS) }
}
