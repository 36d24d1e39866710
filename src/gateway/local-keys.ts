/** Reads and watches keys for an HTTP route, with the permissions of the request's caller. */

import { awaitable } from '../base/pending.ts'
import type { Logger } from '../base/ports.ts'
import type { WireRange } from '../client/key-pages.ts'
import {
  decodeRangeResponse,
  decodeWatchResponse,
  encodeRangeRequest,
  encodeWatchRequest,
  KVService,
  WatchService,
  type RangeRequestInput,
  type RangeResponse,
} from '../codec/etcdserverpb.ts'
import { parseDurationMs } from '../config/durations.ts'
import type { Method, ResponseStream } from '../rpc/engine.ts'
import type { HttpReply, HttpRequest, HttpResponse } from '../rpc/http-exchange.ts'
import type { RequestStream } from '../rpc/request-stream.ts'
import { STATUS, StatusError } from '../rpc/status.ts'
import { GatewayContext } from './gateway-call.ts'
import { errorReply } from './gateway-errors.ts'

/** Below nginx's 60 s response timeout and the 50 s that is usual with HAProxy. */
const WAIT_MS = 45_000
const WAIT_MAX_MS = 600_000
/** Limits the requests waiting for a change; each holds a watcher. */
const WAITING_MAX = 20_000
const TOO_MANY = new StatusError(
  STATUS.RESOURCE_EXHAUSTED,
  'too many requests are waiting for changes; retry later or use another member',
)

export class LocalKeys {
  readonly #range: Extract<Method, { kind: 'unary' }>
  readonly #watch: Extract<Method, { kind: 'bidi' }>
  readonly #logger: Logger
  #waiting = 0

  /** `methods` must include their guards, as for client calls. */
  constructor(methods: readonly Method[], logger: Logger) {
    const range = methods.find(({ path }) => path === KVService.range.path)
    const watch = methods.find(({ path }) => path === WatchService.watch.path)
    if (range?.kind !== 'unary' || watch?.kind !== 'bidi')
      throw new Error('Range and Watch must be registered')
    this.#range = range
    this.#watch = watch
    this.#logger = logger
  }

  async range(asked: RangeRequestInput, request: HttpRequest): Promise<RangeResponse> {
    const method = this.#range
    const context = new GatewayContext({ method }, request, { logger: this.#logger })
    const answer = method.handle(context.state.decode(encodeRangeRequest(asked)), context)
    return decodeRangeResponse(method.codec.encode(await awaitable(answer)))
  }

  /** Resolves when a range changes after `revision`, or when the wait times out. */
  async changed(
    ranges: readonly WireRange[],
    { revision, waitMs }: Wait,
    request: HttpRequest,
    response: HttpResponse,
  ): Promise<void> {
    if (this.#waiting >= WAITING_MAX) throw TOO_MANY
    const method = this.#watch
    const context = new GatewayContext({ method }, request, { logger: this.#logger })
    const creates = ranges.map((range) => {
      const value = { ...range, startRevision: revision + 1 }
      return encodeWatchRequest({ requestUnion: { case: 'createRequest', value } })
    })
    this.#waiting++
    let timer: NodeJS.Timeout | undefined
    try {
      await new Promise<void>((resolve) => {
        const end = (): void => {
          context.state.cancel(STATUS.CANCELLED)
          resolve()
        }
        timer = setTimeout(end, waitMs)
        response.onGone(end)
        const requests: RequestStream<unknown> = {
          onMessage: (listener) => {
            for (const create of creates) listener(context.state.decode(create))
          },
          onEnd: () => undefined,
          pause: () => undefined,
          resume: () => undefined,
        }
        const responses: ResponseStream<unknown> = {
          send: (answer) => {
            const { events, canceled } = decodeWatchResponse(method.codec.encode(answer))
            // A cancelled watch means the revision was compacted, so assume a change.
            if (events.length > 0 || canceled) end()
            return true
          },
          onDrain: () => undefined,
          end,
          fail: end,
        }
        method.handle(requests, responses, context)
      })
    } finally {
      clearTimeout(timer)
      this.#waiting--
    }
  }

  replyTo(thrown: unknown): HttpReply {
    if (thrown instanceof StatusError) return errorReply(thrown)
    this.#logger.error('reading keys for an HTTP request failed unexpectedly', { error: thrown })
    return errorReply(new StatusError(STATUS.INTERNAL, 'internal error'))
  }
}

export interface Wait {
  readonly revision: number
  readonly waitMs: number
}

/** Reads the parameters `revision` and `wait`. Throws a StatusError. */
export function waitOf(query: URLSearchParams): Wait {
  const revision = query.get('revision') ?? '0'
  const waitMs = parseDurationMs(query.get('wait') ?? `${WAIT_MS}ms`)
  if (/^\d{1,15}$/.test(revision) && waitMs !== undefined && waitMs >= 0) {
    return { revision: Number(revision), waitMs: Math.min(waitMs, WAIT_MAX_MS) }
  }
  const text = 'revision must be a whole number, and wait must be a duration, such as 30s'
  throw new StatusError(STATUS.INVALID_ARGUMENT, text)
}
