/**
 * Lists services over HTTP, for programs that do not use DNS:
 *
 *     GET /services?name=web                          {"revision":7,"instances":[…]}
 *     GET /services?name=web&revision=7&wait=30s      the same, once it has changed since
 *     GET /services?name=web&dc=dc2                   of another data centre, or of all
 *     GET /services/prometheus?name=web               for http_sd_configs
 *     GET /services/datacenter                        {"name":"dc1"}, which is this one
 *
 * The keys are read with the caller's permissions.
 */

import { awaitable } from '../base/pending.ts'
import type { Logger } from '../base/ports.ts'
import {
  decodeRangeResponse,
  decodeWatchResponse,
  encodeRangeRequest,
  encodeWatchRequest,
  KVService,
  WatchService,
} from '../codec/etcdserverpb.ts'
import type { Method, ResponseStream } from '../rpc/engine.ts'
import { sendReply, type HttpRequest, type HttpResponse } from '../rpc/http-exchange.ts'
import type { RequestStream } from '../rpc/request-stream.ts'
import { STATUS, StatusError } from '../rpc/status.ts'
import { parseDurationMs } from '../config/durations.ts'
import { DEFAULT_ZONE } from '../config/default-zone.ts'
import { addressOf, rangeOfScope, type ServiceScope } from './service-instance.ts'
import {
  findScopes,
  listServices,
  UnknownDatacenterError,
  type ReadRange,
  type ServiceListing,
} from './service-listing.ts'
import { GatewayContext } from '../gateway/gateway-call.ts'
import { errorReply, NOT_ALLOWED } from '../gateway/gateway-errors.ts'
import { readTarget } from '../gateway/request-target.ts'

const PATH = '/services'
const PROMETHEUS_PATH = '/services/prometheus'
const DATACENTER_PATH = '/services/datacenter'
const PATHS: ReadonlySet<string> = new Set([PATH, PROMETHEUS_PATH, DATACENTER_PATH])
const HEADERS = { 'content-type': 'application/json', 'cache-control': 'no-store' }
/** Below nginx's 60 s response timeout and the 50 s that is usual with HAProxy. */
const WAIT_MS = 45_000
const WAIT_MAX_MS = 600_000

type Listing = Omit<ServiceListing, 'failing'> & Partial<ServiceListing>

/** Limits the requests waiting for a change; each holds a watcher. */
const WAITING_MAX = 20_000
const TOO_MANY = new StatusError(
  STATUS.RESOURCE_EXHAUSTED,
  'too many requests are waiting for service changes; retry later or use another member',
)

export interface ServiceListOptions {
  readonly logger: Logger
  readonly wallMs: () => number
  /** The name of this data centre; empty when it has none. */
  readonly datacenter: string
}

export class ServiceLists {
  readonly #range: Extract<Method, { kind: 'unary' }>
  readonly #watch: Extract<Method, { kind: 'bidi' }>
  readonly #logger: Logger
  readonly #wallMs: () => number
  readonly #ownName: string
  #waiting = 0

  /** `methods` must include their guards, as for client calls. */
  constructor(methods: readonly Method[], { logger, wallMs, datacenter }: ServiceListOptions) {
    const range = methods.find(({ path }) => path === KVService.range.path)
    const watch = methods.find(({ path }) => path === WatchService.watch.path)
    if (range?.kind !== 'unary' || watch?.kind !== 'bidi')
      throw new Error('Range and Watch must be registered')
    this.#range = range
    this.#watch = watch
    this.#logger = logger
    this.#wallMs = wallMs
    this.#ownName = datacenter
  }

  /** Returns false, without responding, if the path is not one of these routes. */
  handle(path: string, request: HttpRequest, response: HttpResponse): boolean {
    if (!PATHS.has(path)) return false
    if (request.method !== 'GET') {
      sendReply(response, { ...NOT_ALLOWED, headers: { ...NOT_ALLOWED.headers, allow: 'GET' } })
      return true
    }
    const send = (body: object): void =>
      sendReply(response, { status: 200, headers: HEADERS, body: JSON.stringify(body) })
    if (path === DATACENTER_PATH) {
      send({ name: this.#ownName })
      return true
    }
    this.#answer(request, response).then(
      (listing) => send(path === PATH ? listing : targetsOf(listing)),
      (thrown: unknown) => sendReply(response, errorReply(this.#errorOf(thrown))),
    )
    return true
  }

  async #answer(request: HttpRequest, response: HttpResponse): Promise<Listing> {
    const { searchParams: query } = readTarget(request.target)
    const datacenter = query.get('dc') ?? ''
    const scope = {
      service: query.get('name') ?? '',
      zone: query.get('zone') ?? DEFAULT_ZONE,
      datacenter: ['', this.#ownName].includes(datacenter) ? undefined : datacenter,
    }
    const read = this.#readerFor(request)
    const found = await findScopes(read, scope, this.#wallMs())
    const since = query.get('revision')
    if (since !== null) {
      const waitMs = parseDurationMs(query.get('wait') ?? `${WAIT_MS}ms`)
      const isValid = /^\d{1,15}$/.test(since) && waitMs !== undefined && waitMs >= 0
      if (!isValid) throw badQuery()
      const limitMs = Math.min(waitMs, WAIT_MAX_MS)
      await this.#changed(found.scopes, Number(since), limitMs, request, response)
    }
    const { failing, ...listing } = await listServices(read, found)
    return query.has('passing') ? listing : { ...listing, failing }
  }

  #readerFor(request: HttpRequest): ReadRange {
    const method = this.#range
    return async (asked) => {
      const context = new GatewayContext({ method }, request, { logger: this.#logger })
      const answer = method.handle(context.state.decode(encodeRangeRequest(asked)), context)
      const value = await awaitable(answer)
      return decodeRangeResponse(method.codec.encode(value))
    }
  }

  /** Resolves when a scope changes after `revision`, or when the wait times out. */
  async #changed(
    scopes: readonly ServiceScope[],
    revision: number,
    waitMs: number,
    request: HttpRequest,
    response: HttpResponse,
  ): Promise<void> {
    if (this.#waiting >= WAITING_MAX) throw TOO_MANY
    const method = this.#watch
    const context = new GatewayContext({ method }, request, { logger: this.#logger })
    const creates = scopes.map((scope) => {
      const value = { ...rangeOfScope(scope), startRevision: revision + 1 }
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

  #errorOf(thrown: unknown): StatusError {
    if (thrown instanceof StatusError) return thrown
    if (thrown instanceof UnknownDatacenterError) {
      return new StatusError(STATUS.NOT_FOUND, thrown.message)
    }
    this.#logger.error('listing services failed unexpectedly', { error: thrown })
    return new StatusError(STATUS.INTERNAL, 'internal error')
  }
}

/** A group for each instance, with what relabelling can use. */
function targetsOf({ instances }: Listing): object {
  return instances.map((instance) => ({
    targets: [addressOf(instance)],
    labels: {
      __meta_quorate_service: instance.service,
      __meta_quorate_instance: instance.id,
      ...(instance.datacenter !== undefined && { __meta_quorate_datacenter: instance.datacenter }),
    },
  }))
}

function badQuery(): StatusError {
  const text = 'revision must be a whole number, and wait must be a duration, such as 30s'
  return new StatusError(STATUS.INVALID_ARGUMENT, text)
}
