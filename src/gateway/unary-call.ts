/** A unary call of the JSON API. */

import { listenTo, type PendingListener } from '../base/pending.ts'
import { jsonOf, jsonPieces } from '../codec/json-writer.ts'
import {
  LARGE_RESPONSE_BYTES,
  type ResponseBudgets,
  type WaitingCall,
} from '../rpc/response-budget.ts'
import { isLargeWrite, isRead, type Method } from '../rpc/engine.ts'
import { sendReply, type HttpRequest, type HttpResponse } from '../rpc/http-exchange.ts'
import type { LongResponse } from '../rpc/response-pool.ts'
import { STATUS } from '../rpc/status.ts'
import { encodeRequest, GatewayContext, type GatewayOptions, type Route } from './gateway-call.ts'
import { errorReply } from './gateway-errors.ts'

/** Responses of this size or more are sent in pieces, yielding after each. */
const LARGE_BYTES = 256 * 1024
const HEADERS = { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' }

type UnaryMethod = Extract<Method, { kind: 'unary' }>

export class UnaryCall implements PendingListener<unknown>, WaitingCall {
  readonly #route: Route
  readonly #response: HttpResponse
  readonly #options: GatewayOptions
  readonly #context: GatewayContext
  readonly #budgets: ResponseBudgets
  #isLargeWrite = false
  /** Runs the handler; set for calls that may have to wait for the response budget. */
  #runHandler: (() => void) | undefined

  constructor(
    route: Route,
    request: HttpRequest,
    response: HttpResponse,
    options: GatewayOptions,
    budgets: ResponseBudgets,
  ) {
    this.#budgets = budgets
    this.#route = route
    this.#response = response
    this.#options = options
    this.#context = new GatewayContext(route, request, options)
  }

  run(method: UnaryMethod, body: Buffer): void {
    const { state } = this.#context
    try {
      this.#context.watchEnd(this.#response, (error) =>
        sendReply(this.#response, errorReply(error)),
      )
      const text = body.toString()
      const bytes = encodeRequest(this.#route, text, this.#options.maxReceiveBytes)
      const request = state.decode(bytes)
      this.#isLargeWrite = isLargeWrite(method, request)
      if (this.#isLargeWrite || isRead(method, request)) {
        this.#runHandler = () => this.#handle(method, request)
        if (!this.#isLargeWrite) this.#context.longResponse = () => this.#longResponse()
      }
      if (!this.#isLargeWrite || this.#enter()) this.#handle(method, request)
    } catch (thrown) {
      this.onFailure(thrown)
    }
  }

  onAdmitted(): void {
    if (this.#context.state.isFinished) this.#leave()
    else this.#runHandler?.()
  }

  dropResponse(): void {
    this.#response.cut()
    this.#leave()
  }

  #handle(method: UnaryMethod, request: unknown): void {
    try {
      listenTo(method.handle(request, this.#context), this)
    } catch (thrown) {
      this.onFailure(thrown)
    }
  }

  onValue(response: unknown): void {
    const { state } = this.#context
    if (state.isFinished) {
      this.#leave()
      this.#response.end()
      return
    }
    let bytes: Buffer
    try {
      bytes = state.draft(response)
    } catch (thrown) {
      this.onFailure(thrown)
      return
    }
    const isCounted = this.#isCounted(bytes)
    if (this.#isLargeWrite) this.#budgets.settle(this.#context.peerAddress, this, bytes.length)
    else if (isCounted && !this.#enter(bytes.length)) return
    state.onSent(bytes)
    this.#context.finish()
    state.finish(STATUS.OK)
    const { types } = this.#route
    if (bytes.length >= LARGE_BYTES) {
      this.#sendPieces(jsonPieces(types.response, bytes))
      return
    }
    const body = jsonOf(types.response, bytes)
    if (isCounted) {
      this.#sendCounted(Buffer.from(body))
      return
    }
    this.#leave() // it may hold a reservation from an earlier attempt
    sendReply(this.#response, { status: 200, headers: HEADERS, body })
  }

  #isCounted({ length }: Buffer): boolean {
    return length >= LARGE_BYTES || (this.#response.isCrowded ?? length >= LARGE_RESPONSE_BYTES)
  }

  /** If the connection is over budget, a read discards its response and a write waits to start. */
  #enter(length?: number): boolean {
    if (this.#runHandler === undefined) return true
    this.#leaveWhenGone()
    return this.#budgets.enter(this.#context.peerAddress, this, length)
  }

  #longResponse(): LongResponse {
    this.#leaveWhenGone()
    return this.#budgets.longResponse(this.#context.peerAddress, this)
  }

  #leaveWhenGone(): void {
    this.#response.onGone(() => {
      this.#leave()
      this.#response.end()
    })
  }

  #leave(): void {
    this.#budgets.leave(this.#context.peerAddress, this)
  }

  onFailure(thrown: unknown): void {
    this.#leave()
    const error = this.#context.state.statusOf(thrown)
    this.#context.finish()
    if (this.#context.state.finish(error.code)) sendReply(this.#response, errorReply(error))
    else this.#response.end()
  }

  /** Sends a body that counts against the budget until the client has read it. */
  #sendCounted(body: Buffer): void {
    const response = this.#response
    const end = (): void => {
      this.#leave()
      response.end()
    }
    response.start(200, HEADERS)
    response.onDrain(end)
    response.onGone(end)
    if (response.write(body)) end()
  }

  #sendPieces(pieces: Iterator<string, void>): void {
    const response = this.#response
    const sendNext = (): void => {
      const { done, value } = pieces.next()
      if (done === true || response.isGone) {
        this.#leave()
        response.end()
      } else if (response.write(Buffer.from(value))) setImmediate(sendNext)
    }
    response.start(200, HEADERS)
    response.onDrain(sendNext)
    response.onGone(() => response.end())
    sendNext()
  }
}
