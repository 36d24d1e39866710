/**
 * Holds a server still, as SIGSTOP holds a process: no heartbeat, no call and no request goes on
 * until the pause is over. Its connections stay open. For programs that embed a server.
 */

import { promiseOf, type Pending } from '../base/pending.ts'
import type { CallContext, Method, RequestStream, ResponseStream } from '../rpc/engine.ts'
import type { HttpHandler } from '../rpc/http-exchange.ts'

export class Pause {
  /** What waits for the end of the pause; undefined while there is none. */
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

  /** Ticks that were allowed. */
  get ticks(): number {
    return this.#ticks
  }

  /** Called before each tick of the server, which is left out when this says false. */
  allowsTick(): boolean {
    if (!this.isOn) this.#ticks++
    return !this.isOn
  }

  /** Runs it now, or in its turn when the pause is over. */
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

  /** What the client sends meanwhile has no listener yet. */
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
