/** A client that puts at a steady rate, whatever the responses. */

import { randomBytes } from 'node:crypto'
import { callOnce } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { bytesField } from '../load-generator/protobuf.ts'
import type { ServerProcess } from '../servers/server-process.ts'

export interface Writes {
  readonly p99Ms: number
  readonly failed: number
}

export class Bystander {
  readonly #value: Buffer
  readonly #pending = new Set<Promise<unknown>>()
  #connection: GrpcConnection | undefined
  #timer: NodeJS.Timeout | undefined
  #count = 0
  #timesMs: number[] = []
  #failed = 0

  constructor(valueBytes: number) {
    this.#value = randomBytes(valueBytes)
  }

  /** Sends further puts to this member. Resolves when those at the previous one have ended. */
  async use({ host, port }: ServerProcess): Promise<void> {
    const before = this.#connection
    this.#connection = await GrpcConnection.connect(host, port)
    await Promise.all(this.#pending)
    before?.close()
  }

  /** Writes new keys as fast as a few clients can. */
  async fill(bytes: number): Promise<void> {
    const client = async (): Promise<void> => {
      while (this.#count * this.#value.length < bytes) await this.#put()
    }
    await Promise.all(Array.from({ length: 8 }, client))
  }

  start(perSecond: number): void {
    let dueMs = performance.now()
    this.#timer = setInterval(() => {
      for (; dueMs <= performance.now(); dueMs += 1000 / perSecond) this.#timePut()
    }, 1000 / perSecond)
  }

  /** Returns the figures since the last call, once the puts in flight have ended. */
  async take(): Promise<Writes> {
    await Promise.all(this.#pending)
    const times = this.#timesMs.toSorted((a, b) => a - b)
    const failed = this.#failed
    this.#timesMs = []
    this.#failed = 0
    return { p99Ms: times[Math.ceil(times.length * 0.99) - 1] ?? NaN, failed }
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#connection?.close()
  }

  #timePut(): void {
    const put = this.#put()
      .then(
        (ms) => this.#timesMs.push(ms),
        () => this.#failed++,
      )
      .finally(() => this.#pending.delete(put))
    this.#pending.add(put)
  }

  async #put(): Promise<number> {
    const key = Buffer.from(`key-${this.#count++}`)
    const message = Buffer.concat([bytesField(1, key), bytesField(2, this.#value)])
    return (await callOnce(this.#connection!, '/etcdserverpb.KV/Put', message)).elapsedMs
  }
}
