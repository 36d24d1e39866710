/** Ends the streams of a company login, and its waits for locks, when the token expires. */

import type { ResponseStream } from '../../../../rpc/engine.ts'
import type { ClientCall } from '../../../caller.ts'
import { etcdError } from '../../../errors.ts'
import { CuttableStream } from '../../cuttable-stream.ts'
import type { ServiceMethod } from '../../rpc.ts'

/** The unary calls that may wait without a limit. */
const WAITS = new Set(['/v3lockpb.Lock/Lock', '/v3electionpb.Election/Campaign'])
/** Stands in for the stream of a unary call, whose handler responds by itself. */
const NO_STREAM: ResponseStream<unknown> = { send: () => true, onDrain() {}, end() {}, fail() {} }

export class ExpiringCalls {
  readonly #wallMs: () => number
  /** The open calls, and when each expires. */
  readonly #calls = new Map<CuttableStream, number>()
  #nextMs = Infinity

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  get size(): number {
    return this.#calls.size
  }

  guard(method: ServiceMethod): ServiceMethod {
    if (method.kind === 'unary') {
      if (!WAITS.has(method.path)) return method
      const handle: typeof method.handle = async (request, call) => {
        const bound = this.#bind(NO_STREAM, call)
        try {
          return await method.handle(request, bound ?? call)
        } catch (error) {
          throw bound?.cancelled && !call.cancelled ? etcdError('invalid-auth-token') : error
        } finally {
          bound?.end()
        }
      }
      return { ...method, handle }
    }
    const handle = (input: never, responses: ResponseStream<unknown>, call: ClientCall): void => {
      const bound = this.#bind(responses, call)
      method.handle(input, bound ?? responses, bound ?? call)
    }
    return { ...method, handle }
  }

  /** Runs on every heartbeat. */
  tick(): void {
    const nowMs = this.#wallMs()
    if (nowMs < this.#nextMs) return
    this.#nextMs = Infinity
    for (const [call, expiresMs] of this.#calls) {
      if (expiresMs <= nowMs) call.cut(etcdError('invalid-auth-token'))
      else this.#nextMs = Math.min(this.#nextMs, expiresMs)
    }
  }

  /** Returns undefined for a login of another kind. */
  #bind(responses: ResponseStream<unknown>, call: ClientCall): CuttableStream | undefined {
    const { identity } = call
    if (identity.type !== 'client' || identity.expiresMs === undefined) return undefined
    const bound = new CuttableStream(responses, call, () => this.#calls.delete(bound))
    this.#calls.set(bound, identity.expiresMs)
    this.#nextMs = Math.min(this.#nextMs, identity.expiresMs)
    call.onCancel(() => bound.onClientLeft())
    return bound
  }
}
