/** Turns the generated description of a service into typed methods: `kv.range(request)`. */

import { onlyAnswer, type OutgoingCall } from './client-call.ts'
import { isRefusal } from '../errors/refusals.ts'

/** Carries encoded messages to a server. */
export interface Channel {
  readonly serverCount: number
  call(path: string, request: Uint8Array): Promise<Uint8Array>
  open(
    path: string,
    timeoutMs?: number,
    metadata?: StreamOptions['metadata'],
  ): Promise<OutgoingCall>
}

export interface StreamOptions {
  /** Defaults to no limit. */
  readonly timeoutMs?: number | undefined
  readonly metadata?: Readonly<Record<string, string>> | undefined
}

/** An open call that carries any number of messages in both directions. */
export interface Duplex<Request, Response> {
  send(request: Request): void
  end(): void
  /** Fails the call with a timeout. */
  expire(): void
  /** Fails the call without blaming the member. */
  cancel(): void
  /** Call it if a response says that the token was refused. */
  renewLogin(): void
  answers(): AsyncGenerator<Response, void>
}

/** A method in the generated description of a service, such as `KVService.range`. */
export interface ClientMethod<Request = never, Response = unknown> {
  readonly path: string
  readonly client: {
    readonly encode: (request: Request) => Uint8Array
    readonly decode: (bytes: Uint8Array) => Response
    readonly streams?: 'responses' | 'both'
  }
}

export type ServiceMethods = Readonly<Record<string, ClientMethod>>

/**
 * A unary call has the client's retries and time limit. With `options`, even empty ones, it is sent
 * once like a stream, which suits a call that reads the whole store.
 */
export type Stub<Service extends ServiceMethods> = {
  readonly [Name in keyof Service]: Service[Name] extends ClientMethod<infer In, infer Out>
    ? Service[Name]['client'] extends { streams: 'both' }
      ? (options?: StreamOptions) => Promise<Duplex<In, Out>>
      : Service[Name]['client'] extends { streams: 'responses' }
        ? (request: In, options?: StreamOptions) => AsyncGenerator<Out, void>
        : (request: In, options?: StreamOptions) => Promise<Out>
    : never
}

export function stubOf<Service extends ServiceMethods>(
  channel: Channel,
  service: Service,
): Stub<Service> {
  const methods = Object.entries(service).map(([name, one]) => [name, bind(channel, one)])
  return Object.fromEntries(methods) as Stub<Service>
}

function bind(channel: Channel, { path, client }: ClientMethod): unknown {
  const { encode, decode, streams } = client
  async function open(options: StreamOptions = {}): Promise<Duplex<never, unknown>> {
    const call = await channel.open(path, options.timeoutMs, options.metadata)
    return {
      send: (request) => call.send(encode(request)),
      end: () => call.end(),
      expire: () => call.expire(),
      cancel: () => call.cancel(),
      renewLogin: () => call.renewLogin(),
      async *answers() {
        for await (const message of call.answers()) yield decode(message)
      },
    }
  }
  async function* stream(request: never, options?: StreamOptions): AsyncGenerator<unknown, void> {
    for (let tries = 1; ; tries++) {
      const call = await open(options)
      call.send(request)
      call.end()
      try {
        return yield* call.answers()
      } catch (error) {
        // This refusal comes before the first response, and the next call goes to another member.
        if (!isRefusal(error, 'short-of-memory') || tries >= channel.serverCount) throw error
      }
    }
  }
  async function unary(request: never, options?: StreamOptions): Promise<unknown> {
    if (options !== undefined) return onlyAnswer(stream(request, options))
    return decode(await channel.call(path, encode(request)))
  }
  if (streams === 'both') return open
  return streams === 'responses' ? stream : unary
}
