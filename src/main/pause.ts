/**
 * Pauses an embedded server as SIGSTOP pauses a process: heartbeats, calls and requests wait until
 * it resumes. Its connections stay open.
 */

import { promiseOf, type Pending } from '../base/pending.ts'
import type { CallContext, Method, ResponseStream } from '../rpc/engine.ts'
import type { HttpHandler } from '../rpc/http-exchange.ts'
import type { RequestStream } from '../rpc/request-stream.ts'

export class Pause {
  /** The steps to run on resuming. Undefined while not paused. */
  #waiting: (() => void)[] | undefined
  #ticks = 0

  get isOn(): boolean {
    return this.#waiting !== undefined
  }

  begin(): void {
    this.#waiting ??= []
  }

  end(): void {
    const waiting = this.#waiting ?? []
    this.#waiting = undefined
    for (const step of waiting) step()
  }

  /** The number of ticks that were allowed. */
  get ticks(): number {
    return this.#ticks
  }

  /** Called before each tick of the server, which is skipped if this returns false. */
  allowsTick(): boolean {
    if (!this.isOn) this.#ticks++
    return !this.isOn
  }

  /** Runs the step now, or queues it until the pause ends. */
  run(step: () => void): void {
    if (this.#waiting === undefined) step()
    else this.#waiting.push(step)
  }

  method(method: Method): Method {
    switch (method.kind) {
      case 'unary':
        return {
          ...method,
          handle: (request: unknown, context: CallContext) => {
            if (!this.isOn) return method.handle(request, context)
            const over = new Promise<void>((resolve) => this.run(resolve))
            return over.then(() => {
              const answer = method.handle(request, context)
              return promiseOf(answer as Pending<unknown> | Promise<unknown>)
            })
          },
        }
      case 'server-stream':
        return {
          ...method,
          handle: (request: unknown, responses: ResponseStream<unknown>, context: CallContext) =>
            this.run(() => method.handle(request, responses, context)),
        }
      case 'bidi':
        return {
          ...method,
          handle: (
            requests: RequestStream<unknown>,
            responses: ResponseStream<unknown>,
            context: CallContext,
          ) => this.#runFor(requests, () => method.handle(requests, responses, context)),
        }
    }
  }

  http(handler: HttpHandler): HttpHandler {
    return (request, body, response) => this.#runFor(body, () => handler(request, body, response))
  }

  /** Pauses the incoming stream too, because it has no listener until the step runs. */
  #runFor(incoming: Pick<RequestStream<unknown>, 'pause' | 'resume'>, step: () => void): void {
    if (!this.isOn) {
      step()
      return
    }
    incoming.pause()
    this.run(() => {
      step()
      incoming.resume()
    })
  }
}
