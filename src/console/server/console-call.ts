/** One call to the console's API: JSON in, JSON out, and errors as in the JSON API. */

import { awaitable } from '../../base/pending.ts'
import type { Logger } from '../../base/ports.ts'
import type { UnaryMethod } from '../../rpc/engine.ts'
import {
  readBody,
  sendReply,
  type HttpBody,
  type HttpRequest,
  type HttpResponse,
} from '../../rpc/http-exchange.ts'
import { STATUS, StatusError } from '../../rpc/status.ts'
import { GatewayContext } from '../../gateway/gateway-call.ts'
import { errorReply } from '../../gateway/gateway-errors.ts'

/** A step of an import holds about a megabyte, or one value, in base64. */
const BODY_MAX = 3 * 1024 * 1024
const HEADERS = {
  'content-type': 'application/json',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
}

export class ConsoleCall {
  readonly #method: UnaryMethod
  readonly #request: HttpRequest
  readonly #response: HttpResponse
  readonly #context: GatewayContext

  constructor(method: UnaryMethod, request: HttpRequest, response: HttpResponse, logger: Logger) {
    this.#method = method
    this.#request = request
    this.#response = response
    // No observer, so that the console's calls do not count in the client metrics.
    this.#context = new GatewayContext({ method }, request, { logger })
  }

  run(body: HttpBody): void {
    readBody(this.#request, body, BODY_MAX, (bytes) => {
      this.#answer(bytes).then(
        (answer) => this.#send(answer),
        (thrown: unknown) => this.#fail(thrown),
      )
    })
  }

  async #answer(bytes: Buffer | undefined): Promise<Uint8Array> {
    if (bytes === undefined)
      throw new StatusError(STATUS.INVALID_ARGUMENT, 'the request is too large')
    const { codec } = this.#method
    this.#context.watchEnd(this.#response, (error) => sendReply(this.#response, errorReply(error)))
    const answer = this.#method.handle(codec.decode(bytes), this.#context)
    return codec.encode(await awaitable(answer))
  }

  #send(body: Uint8Array): void {
    this.#context.finish()
    if (!this.#context.state.finish(STATUS.OK)) return this.#response.end()
    sendReply(this.#response, { status: 200, headers: HEADERS, body })
  }

  #fail(thrown: unknown): void {
    const error = this.#context.state.statusOf(thrown)
    this.#context.finish()
    if (this.#context.state.finish(error.code)) sendReply(this.#response, errorReply(error))
    else this.#response.end()
  }
}
