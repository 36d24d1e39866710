/** Sends the library's unary calls, and repeats one only if that cannot apply a write twice. */

import type { EtcdClient } from '../etcd-client.ts'
import { isTemporary, retryPauseMs } from '../retry-policy.ts'
import { sleep } from '../signals.ts'
import type { ClientMethod } from '../stubs.ts'
import { abortError, clientErrorOf, provesNotApplied, unknownOutcome } from './failures.ts'

export class Requests {
  readonly client: EtcdClient
  /** Aborts when the user closes the client. */
  readonly closed: AbortSignal
  readonly #timeoutMs: number

  constructor(client: EtcdClient, closed: AbortSignal, timeoutMs: number) {
    this.client = client
    this.closed = closed
    this.#timeoutMs = timeoutMs
  }

  /** Makes a call that does no harm when it runs twice. */
  repeatable<In, Out>(
    method: ClientMethod<In, Out>,
    request: In,
    signal?: AbortSignal,
  ): Promise<Out> {
    return this.#call(method, request, true, signal)
  }

  atMostOnce<In, Out>(
    method: ClientMethod<In, Out>,
    request: In,
    signal?: AbortSignal,
  ): Promise<Out> {
    return this.#call(method, request, false, signal)
  }

  throwIfStopped(signal: AbortSignal | undefined): void {
    this.closed.throwIfAborted()
    if (signal?.aborted === true) throw abortError(signal)
  }

  async #call<In, Out>(
    { path, client: codec }: ClientMethod<In, Out>,
    request: In,
    isRepeatable: boolean,
    signal: AbortSignal | undefined,
  ): Promise<Out> {
    const message = codec.encode(request)
    const { client } = this
    let deadlineMs = performance.now() + this.#timeoutMs
    let isFirstTurn = true
    for (let failures = 1; ; failures++) {
      this.throwIfStopped(signal)
      // A frozen member must leave time to ask another one.
      const share = isRepeatable && client.serverCount > 1 ? 1 / 2 : 1
      const leftMs = isFirstTurn ? Infinity : deadlineMs - performance.now()
      const timeoutMs = Math.max(1, Math.ceil(Math.min(this.#timeoutMs * share, leftMs)))
      let isSent = false
      const onSend = (): void => {
        this.closed.throwIfAborted()
        isSent = true
        if (isFirstTurn) deadlineMs = this.#afterWait(deadlineMs)
        isFirstTurn = false
      }
      try {
        return codec.decode(await client.send(path, message, { timeoutMs, signal, onSend }))
      } catch (error) {
        if (isSent && !isRepeatable && !provesNotApplied(error)) throw unknownOutcome(error)
        this.throwIfStopped(signal)
        if (isFirstTurn) deadlineMs = this.#afterWait(deadlineMs)
        const pauseMs = retryPauseMs(failures, client.serverCount)
        const hasTime = performance.now() + pauseMs < deadlineMs
        if (!isTemporary(error) || !hasTime) throw clientErrorOf(error)
        await sleep(pauseMs, signal)
      }
    }
  }

  /** The wait for a first turn does not count for as long as the calls ahead were answered. */
  #afterWait(deadlineMs: number): number {
    return Math.max(deadlineMs, this.client.answeredMs + this.#timeoutMs)
  }
}
