/** One call to the console's API: JSON in, JSON out, and errors as in the JSON API. */

import { awaitable } from '../../base/pending.ts'
import type { Logger } from '../../base/ports.ts'
import type { UnaryMethod } from '../../rpc/engine.ts'
import {
  sendReply,
  sendReplyIfRoom,
  type HttpBody,
  type HttpRequest,
  type HttpResponse,
} from '../../rpc/http-exchange.ts'
import { BUSY } from '../../rpc/memory-errors.ts'
import type { UploadPool } from '../../rpc/pools/upload-pool.ts'
import { STATUS, StatusError } from '../../rpc/status.ts'
import { GatewayContext } from '../../gateway/gateway-call.ts'
import { errorReply } from '../../gateway/gateway-errors.ts'
import { RequestBody, type BodyListener } from '../../gateway/request-body.ts'
import { failClient } from '../../rpc/client-boundary.ts'

const LIMITS = {
  /** A step of an import holds about a megabyte, or one value, in base64. */
  maxBytes: 3 * 1024 * 1024,
  tooLarge: new StatusError(STATUS.INVALID_ARGUMENT, 'the request is too large'),
}
const HEADERS = {
  'content-type': 'application/json',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
}

export class ConsoleCall implements BodyListener {
  readonly #method: UnaryMethod
  readonly #request: HttpRequest
  readonly #response: HttpResponse
  readonly #context: GatewayContext
  #body: RequestBody | undefined

  constructor(method: UnaryMethod, request: HttpRequest, response: HttpResponse, logger: Logger) {
    // No call waits for long, so each keeps its room until it ends, as a write does.
    this.#method = { ...method, copiesRequest: true }
    this.#request = request
    this.#response = response
    // No observer, so that the console's calls do not count in the client metrics.
    this.#context = new GatewayContext({ method }, request, { logger })
  }

  run(body: HttpBody, uploads: UploadPool): void {
    const response = this.#response
    this.#body = new RequestBody(this.#method, this.#context, body, { ...LIMITS, uploads }, this)
    try {
      this.#context.watchEnd(response, (error) => sendReply(response, errorReply(error)))
      this.#body.read(this.#request)
    } catch (thrown) {
      this.onFailure(thrown)
    }
  }

  onBody(bytes: Buffer): void {
    this.#answer(bytes)
      .then(
        (answer) => this.#send(answer),
        (thrown: unknown) => this.onFailure(thrown),
      )
      .catch((error: unknown) => failClient(this.#request.account, error))
  }

  onFailure(thrown: unknown): void {
    const error = this.#context.state.statusOf(thrown)
    if (this.#finish(error.code)) sendReply(this.#response, errorReply(error))
  }

  async #answer(bytes: Buffer): Promise<Uint8Array> {
    const { codec } = this.#method
    this.#context.state.onHandling()
    const answer = this.#method.handle(codec.decode(bytes), this.#context)
    return codec.encode(await awaitable(answer))
  }

  #send(body: Uint8Array): void {
    if (!this.#finish(STATUS.OK)) return
    const reply = { status: 200, headers: HEADERS, body }
    sendReplyIfRoom(this.#request, this.#response, reply, errorReply(BUSY))
  }

  /** Returns false if the call has ended already. */
  #finish(code: StatusError['code']): boolean {
    this.#body?.release()
    this.#context.finish()
    this.#context.state.onSettled()
    return this.#context.state.finish(code)
  }
}
