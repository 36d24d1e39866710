/**
 * The JSON API: each path below /v3 calls a gRPC method, with the request as the body. Calls are
 * dispatched in-process, to the same methods and interceptors that the gRPC engine serves.
 */

import { methodTypes } from '../codec/json-types.ts'
import type { Method, UnaryMethod } from '../rpc/engine.ts'
import {
  readBody,
  sendReply,
  type HttpBody,
  type HttpRequest,
  type HttpResponse,
} from '../rpc/http-exchange.ts'
import { ResponsePool } from '../rpc/account/response-pool.ts'
import { STATUS, StatusError } from '../rpc/status.ts'
import type { GatewayOptions, Route } from './gateway-call.ts'
import { errorReply, NOT_ALLOWED, NOT_FOUND } from './gateway-errors.ts'
import { GATEWAY_PATHS } from './gateway-paths.ts'
import { StreamCall } from './stream-call.ts'
import { UnaryCall } from './unary-call.ts'
import { SMALL_REQUEST_BYTES } from '../rpc/account/upload-pool.ts'

/** Clients of etcd 3.3 use /v3beta. */
const PREFIX = /^\/v3(?:beta)?\//
/** Room for field names and other fields, on top of the largest message in base64. */
const JSON_OVERHEAD_BYTES = 16 * 1024
/** The assumed size of a write without a Content-Length. */
const UNKNOWN_BODY_BYTES = 64 * 1024

export class JsonGateway {
  readonly #options: GatewayOptions & { readonly maxBodyBytes: number }
  /** Keyed by the path after the prefix. Undefined if the method is not served. */
  readonly #methods = new Map<string, Method | undefined>()
  /** Keyed by full path, and created on first use. */
  readonly #routes = new Map<string, Route>()
  readonly #responses: ResponsePool

  /** `methods` must already be wrapped in their interceptors. */
  constructor(methods: readonly Method[], options: GatewayOptions) {
    const maxBodyBytes = Math.ceil((options.maxReceiveBytes * 4) / 3) + JSON_OVERHEAD_BYTES
    this.#options = { ...options, maxBodyBytes }
    this.#responses = options.responsePool ?? ResponsePool.unlimited(options.logger)
    const served = new Map(methods.map((method) => [method.path, method]))
    for (const [name, path] of GATEWAY_PATHS) this.#methods.set(name, served.get(path))
  }

  /** Returns false, without responding, if the path does not belong to the API. */
  handle(path: string, request: HttpRequest, body: HttpBody, response: HttpResponse): boolean {
    const known = this.#routes.get(path)
    if (known !== undefined && isCall(request, known)) {
      this.#call(known, request, body, response)
      return true
    }
    const prefix = PREFIX.exec(path)
    if (prefix === null) return false
    const name = path.slice(prefix[0].length)
    const route = this.#newRoute(path, name)
    if (!this.#methods.has(name)) sendReply(response, NOT_FOUND)
    else if (!isCall(request, route)) sendReply(response, NOT_ALLOWED)
    else if (route === undefined) sendReply(response, errorReply(unimplemented(name)))
    else this.#call(route, request, body, response)
    return true
  }

  #newRoute(path: string, name: string): Route | undefined {
    const method = this.#methods.get(name)
    if (method === undefined) return undefined
    const route = { method, types: methodTypes(method.path) }
    this.#routes.set(path, route)
    return route
  }

  #call(route: Route, request: HttpRequest, body: HttpBody, response: HttpResponse): void {
    const { method } = route
    if (method.kind !== 'unary') {
      new StreamCall(route, request, body, response, this.#options).run()
    } else this.#callUnary(route, method, request, body, response)
  }

  /** A large body stays in its client until the account has room for it. */
  #callUnary(
    route: Route,
    method: UnaryMethod,
    request: HttpRequest,
    body: HttpBody,
    response: HttpResponse,
  ): void {
    const { maxBodyBytes, uploadPool } = this.#options
    const isWrite = method.copiesRequest === true
    let hasBody = false
    const read = (endUpload?: () => void, hasWaited = false): void =>
      readBody(request, body, maxBodyBytes, (bytes) => {
        if (bytes === undefined) {
          endUpload?.()
          return sendReply(response, errorReply(tooLarge(maxBodyBytes)))
        }
        hasBody = true
        // A campaign, for one, could keep its room for days.
        if (!isWrite) endUpload?.()
        const call = new UnaryCall(route, request, response, this.#options, this.#responses)
        if (hasWaited) call.runUnlessLeft(method, bytes, endUpload)
        else call.run(method, bytes, endUpload)
      })
    const { holder, headers } = request
    const bytes = Number(headers['content-length'] ?? (isWrite ? UNKNOWN_BODY_BYTES : 0))
    const isUpload = bytes > SMALL_REQUEST_BYTES && bytes <= maxBodyBytes
    if (!isUpload || uploadPool === undefined || holder === undefined) return read()
    const endUpload = (): void => uploadPool.leave(upload)
    const upload = uploadPool.enter(holder, bytes, () => setImmediate(read, endUpload, true))
    response.onGone(() => {
      if (!hasBody) endUpload()
    })
    if (upload.isRunning) read(endUpload)
  }
}

/** Calls use POST. Streaming methods also accept WebSockets, which start as GET. */
function isCall({ method, isWebSocket }: HttpRequest, route: Route | undefined): boolean {
  return isWebSocket === true ? route?.method.kind !== 'unary' : method === 'POST'
}

function unimplemented(name: string): StatusError {
  return new StatusError(STATUS.UNIMPLEMENTED, `${name} is not served by this version`)
}

function tooLarge(maxBytes: number): StatusError {
  const text = `the body is larger than ${maxBytes} bytes, a limit derived from --max-request-bytes`
  return new StatusError(STATUS.RESOURCE_EXHAUSTED, text)
}
