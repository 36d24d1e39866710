/**
 * The calls of a large control plane to one member. Most of its objects rarely change, so each
 * compaction removes a few records from every part of the store.
 */

import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { callOnce } from '../load-generator/call.ts'
import type { GrpcConnection } from '../load-generator/connection.ts'
import { Histogram } from '../load-generator/histogram.ts'
import { bytesField, varintField } from '../load-generator/protobuf.ts'
import { inParallel, numberAt } from './calls.ts'

const OBJECT_BYTES_MIN = 1000
const OBJECT_BYTES_MAX = 20_000
/** The sizes are spread evenly on a logarithmic scale. */
const OBJECT_BYTES_MEAN =
  (OBJECT_BYTES_MAX - OBJECT_BYTES_MIN) / Math.log(OBJECT_BYTES_MAX / OBJECT_BYTES_MIN)
const NODES = 1000
const NODE_LEASE_BYTES = 500
const EVENT_BYTES = 1000
/** An event is deleted when this many newer ones exist. */
const EVENTS_KEPT = 500
const AGING_COMPACTIONS = 20

const RANDOM_BYTES = randomBytes(OBJECT_BYTES_MAX)

export class FilledTraffic {
  /** The bytes of all values that were put. */
  valueBytes = 0
  readonly #connection: GrpcConnection
  readonly #objects: number
  #revision = 0
  #events = 0

  constructor(connection: GrpcConnection, storeBytes: number) {
    this.#connection = connection
    this.#objects = Math.ceil(storeBytes / OBJECT_BYTES_MEAN)
  }

  /**
   * Creates the objects, then makes as many random updates, with compactions. A store that was
   * only filled has no dead records yet, and would look cheaper than it is in the long run.
   */
  async fill(): Promise<void> {
    await inParallel(this.#objects, (object) => this.#putObject(object))
    for (let i = 0; i < AGING_COMPACTIONS; i++) {
      await inParallel(this.#objects / AGING_COMPACTIONS, () => this.#putObject())
      await this.#compact(this.#revision)
    }
  }

  /**
   * Starts calls on a schedule, and times them from it. Each compaction goes to the revision at
   * which the previous one started.
   */
  async run(rate: number, seconds: number, compactSeconds = Infinity): Promise<Histogram> {
    const latency = new Histogram()
    const calls: Promise<void>[] = []
    const errors: unknown[] = []
    const track = (call: Promise<void>): void =>
      void calls.push(call.catch((error: unknown) => void errors.push(error)))
    const startMs = performance.now()
    let compactTo = this.#revision
    for (let i = 0; i < rate * seconds && errors.length === 0; i++) {
      const dueMs = startMs + (i * 1000) / rate
      const waitMs = dueMs - performance.now()
      if (waitMs > 0) await sleep(Math.ceil(waitMs))
      track(this.#nextCall().then(() => latency.record((performance.now() - dueMs) * 1000)))
      // Halfway through each period, so that the last compaction's work is measured too.
      if (i % (rate * compactSeconds) === Math.floor((rate * compactSeconds) / 2)) {
        track(this.#compact(compactTo))
        compactTo = this.#revision
      }
    }
    await Promise.all(calls)
    if (errors.length > 0) throw errors[0]
    return latency
  }

  /** Returns dbSize ÷ dbSizeInUse. */
  async sizeRatio(): Promise<number> {
    const status = await this.#call('Maintenance/Status', [])
    return numberAt(status, 3) / numberAt(status, 9)
  }

  #nextCall(): Promise<unknown> {
    const percent = randomInt(100)
    if (percent < 55) return this.#put(`/leases/${randomInt(NODES)}`, NODE_LEASE_BYTES)
    if (percent < 85) return this.#putObject()
    if (percent < 95) return this.#call('KV/Range', [key(`/objects/${randomInt(this.#objects)}`)])
    const event = this.#events++
    return Promise.all([
      this.#put(`/events/${event}`, EVENT_BYTES),
      this.#call('KV/DeleteRange', [key(`/events/${event - EVENTS_KEPT}`)]),
    ])
  }

  #putObject(object = randomInt(this.#objects)): Promise<void> {
    const share = (object * Math.SQRT2) % 1
    const bytes = OBJECT_BYTES_MIN * (OBJECT_BYTES_MAX / OBJECT_BYTES_MIN) ** share
    return this.#put(`/objects/${object}`, Math.floor(bytes))
  }

  async #put(name: string, bytes: number): Promise<void> {
    const value = bytesField(2, RANDOM_BYTES.subarray(0, bytes))
    const response = await this.#call('KV/Put', [key(name), value])
    this.#revision = Math.max(this.#revision, numberAt(response, 1, 3))
    this.valueBytes += bytes
  }

  async #compact(revision: number): Promise<void> {
    await this.#call('KV/Compact', [varintField(1, revision)])
  }

  async #call(method: string, fields: readonly Buffer[]): Promise<Buffer> {
    const path = `/etcdserverpb.${method}`
    return (await callOnce(this.#connection, path, Buffer.concat(fields))).message
  }
}

function key(name: string): Buffer {
  return bytesField(1, Buffer.from(name))
}
