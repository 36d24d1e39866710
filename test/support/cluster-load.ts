/**
 * Concurrent writers that behave like clients with several endpoints: each has one write in flight
 * and moves to another member after a failure. Every write has a unique value, and is retried only
 * if the error proves that it was not applied. After any other failure its outcome is unknown, and
 * the writer continues with the next value.
 */

import { setTimeout as pause } from 'node:timers/promises'
import type { CallResult, GrpcClient, Message } from './grpc-client.ts'
import { PATIENCE_MS } from './patience.ts'
import { until } from './until.ts'

export interface LoadedWrite {
  readonly key: string
  readonly value: string
}

export interface AcknowledgedWrite extends LoadedWrite {
  readonly revision: number
  /** When the response arrived, by `performance.now()`. */
  readonly at: number
  readonly tookMs: number
}

export interface ClusterLoadOptions {
  readonly writers: number
  /** Returns the endpoints that may receive writes. Called before every write. */
  readonly clients: () => readonly GrpcClient[]
  /** The prefix of all keys and values. */
  readonly prefix: string
  /** Each writer cycles through this many keys. Defaults to 16. */
  readonly keysPerWriter?: number
  readonly valueBytes?: number
  /** A writer's pause between two writes. Defaults to 20. */
  readonly paceMs?: number
  /** How long a writer waits for a response before it tries another member. Defaults to 1000. */
  readonly patienceMs?: number
}

/** The pause after a retryable error. */
const REFUSED_PAUSE_MS = 20
const UNAVAILABLE = 14

export class ClusterLoad {
  readonly acknowledged: AcknowledgedWrite[] = []
  /** Writes that may or may not have been applied. */
  readonly unknown: LoadedWrite[] = []
  /** Counts of errors, by "code message". */
  readonly failures = new Map<string, number>()
  readonly #options: ClusterLoadOptions
  readonly #writers: readonly Promise<void>[]
  #isEnding = false

  constructor(options: ClusterLoadOptions) {
    this.#options = options
    this.#writers = Array.from({ length: options.writers }, async (_, n) => await this.#write(n))
  }

  /** Resolves when `count` more writes have been acknowledged. */
  async more(count: number, timeoutMs = PATIENCE_MS): Promise<void> {
    const wanted = this.acknowledged.length + count
    await until(
      `${count} more writes acknowledged ${this.summary}`,
      () => (this.acknowledged.length >= wanted ? true : undefined),
      timeoutMs,
    )
  }

  /** Stops each writer after its pending response. */
  async end(): Promise<void> {
    this.#isEnding = true
    await Promise.all(this.#writers)
  }

  get summary(): string {
    const failures = JSON.stringify(Object.fromEntries(this.failures))
    return `(${this.acknowledged.length} acknowledged, ${this.unknown.length} unknown; ${failures})`
  }

  /** Returns the longest gap between acknowledgements in the interval, or 0 if there was none. */
  longestGapMs(from: number, to: number): number {
    const times = this.acknowledged.map(({ at }) => at).filter((at) => at >= from && at <= to)
    const all = [from, ...times.toSorted((a, b) => a - b), to]
    return Math.max(...all.slice(1).map((at, n) => at - all[n]!))
  }

  async #write(writer: number): Promise<void> {
    const { prefix, keysPerWriter = 16, valueBytes = 32, paceMs = 20 } = this.#options
    let endpoint = writer
    for (let n = 0; !this.#isEnding; n++) {
      const write = {
        key: `${prefix}${writer}/${n % keysPerWriter}`,
        value: `${prefix}${writer}#${n}`.padEnd(valueBytes, '.'),
      }
      endpoint = await this.#attempt(write, endpoint)
      await pause(paceMs)
    }
  }

  /** Retries a write until its outcome is known or unknowable. Returns the next endpoint to use. */
  async #attempt({ key, value }: LoadedWrite, first: number): Promise<number> {
    const { clients, patienceMs = 1000 } = this.#options
    const request: Message = { key: Buffer.from(key), value: Buffer.from(value) }
    for (let endpoint = first; ; endpoint++) {
      const all = clients()
      const client = all[endpoint % all.length]
      const startedAt = performance.now()
      const result: CallResult =
        client === undefined
          ? { ok: false, code: UNAVAILABLE, message: 'No connection established: nobody to ask' }
          : await client.call('KV.Put', request, { deadlineMs: patienceMs })
      const at = performance.now()
      if (result.ok) {
        const revision = Number((result.response['header'] as Message)['revision'])
        this.acknowledged.push({ key, value, revision, at, tookMs: at - startedAt })
        return endpoint
      }
      const failure = `${result.code} ${result.message.replaceAll(/\d+/g, 'N')}`
      this.failures.set(failure, (this.failures.get(failure) ?? 0) + 1)
      if (!wasCertainlyNotApplied(result)) {
        this.unknown.push({ key, value })
        return endpoint + 1
      }
      if (this.#isEnding) return endpoint
      await pause(REFUSED_PAUSE_MS)
    }
  }
}

/**
 * Without a connection the write was never sent. A learner or an overloaded member rejects it
 * before proposing. Any other error, above all a leader change, leaves the outcome unknown.
 */
function wasCertainlyNotApplied({ message }: { readonly message: string }): boolean {
  return /^No connection established|rpc not supported for learner|too many requests/.test(message)
}
