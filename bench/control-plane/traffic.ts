/**
 * The calls of a Kubernetes-like control plane, spread over all members. They start on a schedule
 * and are timed from it, so a stall counts for every call that it delays.
 */

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { assert } from '../../src/base/assert.ts'
import { reasonOf } from '../../src/base/reason.ts'
import { callOnce, type CallResult } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { Histogram } from '../load-generator/histogram.ts'
import { bytesField, varintField } from '../load-generator/protobuf.ts'
import { firstLeaseId, keyOf } from '../load-generator/workload.ts'
import type { Endpoint } from '../servers/server-process.ts'
import { Watching } from '../watch/watching.ts'
import { inParallel, numberAt } from './calls.ts'
import type { Step } from './rates.ts'

const VALUE_BYTES_MIN = 1000
const VALUE_BYTES_MAX = 50_000
/** Each namespace has one watch and one lease. */
const NAMESPACE_OBJECTS = 5
const WRITES_PER_RENEWAL = 2
const WRITES_PER_LIST = 200
const LIST_OBJECTS = 500
const PAGE_OBJECTS = 100
/** Each compaction goes to the revision at which the previous one started. */
const COMPACT_EVERY_MS = 5000
const CONNECTIONS_PER_MEMBER = 4
/** A step ends early when the calls of this many seconds are waiting. */
const BACKLOG_SECONDS_MAX = 2
/** A prime, so that consecutive writes visit all objects, in different namespaces. */
const STRIDE = 1_000_003

const RANDOM_BYTES = randomBytes(VALUE_BYTES_MAX)

/** The sizes are spread evenly on a logarithmic scale, so their mean is 12.5 kB. */
function valueOf(object: number): Buffer {
  const share = (object * Math.SQRT2) % 1
  return RANDOM_BYTES.subarray(0, VALUE_BYTES_MIN * (VALUE_BYTES_MAX / VALUE_BYTES_MIN) ** share)
}

export class Traffic {
  readonly #connections: readonly GrpcConnection[]
  /** One group of watches for each member, and the events that it is due. */
  readonly #watches: { readonly watching: Watching; due: number }[] = []
  /** The last revision of each object; 0 before it is created. */
  readonly #revisions: number[]
  /** Objects with a write in flight. The next write waits for it, as a controller's would. */
  readonly #writing = new Map<number, Promise<void>>()
  readonly #namespaces: number
  #latency = new Histogram()
  #revision = 0
  #compaction = { atMs: 0, revision: 0 }
  #calls = 0
  #writes = 0

  private constructor(connections: readonly GrpcConnection[], objects: number) {
    this.#connections = connections
    this.#revisions = Array.from({ length: objects }, () => 0)
    this.#namespaces = Math.ceil(objects / NAMESPACE_OBJECTS)
  }

  /** Creates the objects and the leases, and starts the watches. */
  static async open(endpoints: readonly Endpoint[], objects: number): Promise<Traffic> {
    const connecting = Array.from({ length: endpoints.length * CONNECTIONS_PER_MEMBER }, (_, i) => {
      const { host, port } = endpoints[i % endpoints.length]!
      return GrpcConnection.connect(host, port)
    })
    const traffic = new Traffic(await Promise.all(connecting), objects)
    await inParallel(objects, (object) => traffic.#compareAndPut(object))
    await inParallel(traffic.#namespaces, async (namespace) => {
      const grant = [varintField(1, 3600), varintField(2, firstLeaseId + namespace)]
      await traffic.#call('Lease/LeaseGrant', grant)
    })
    await traffic.#watch(endpoints)
    return traffic
  }

  /** Resolves when all calls have ended. Rejects if a watcher misses an event. */
  async run(rate: number, seconds: number): Promise<Pick<Step, 'p50Ms' | 'p99Ms' | 'problem'>> {
    const latency = (this.#latency = new Histogram())
    const running = new Set<Promise<void>>()
    let problem: string | undefined
    const startMs = performance.now()
    for (let i = 0; i < rate * seconds && problem === undefined; i++) {
      const dueMs = startMs + (i * 1000) / rate
      const waitMs = dueMs - performance.now()
      if (waitMs > 0) await sleep(Math.ceil(waitMs))
      const calls: Promise<void> = Promise.allSettled(this.#startCalls(dueMs)).then((results) => {
        running.delete(calls)
        for (const one of results) if (one.status === 'rejected') problem ??= reasonOf(one.reason)
      })
      running.add(calls)
      if (running.size > rate * BACKLOG_SECONDS_MAX) problem ??= 'the cluster fell behind'
    }
    await Promise.all(running)
    for (const { watching, due } of this.#watches) await watching.untilAll(due)
    const [p50, p99] = [latency.quantileMicros(0.5), latency.quantileMicros(0.99)]
    return { p50Ms: p50 / 1000, p99Ms: p99 / 1000, problem }
  }

  close(): void {
    for (const { watching } of this.#watches) watching.close()
    for (const connection of this.#connections) connection.close()
  }

  /** Starts one write, and the other calls that are due with it. */
  #startCalls(dueMs: number): Promise<void>[] {
    const count = this.#writes++
    const calls = [this.#timed(dueMs, this.#write((count * STRIDE) % this.#revisions.length))]
    if (count % WRITES_PER_RENEWAL === 0) {
      calls.push(this.#timed(dueMs, this.#renew((count / WRITES_PER_RENEWAL) % this.#namespaces)))
    }
    if (count % WRITES_PER_LIST === 0) calls.push(this.#list(count / WRITES_PER_LIST, dueMs))
    if (dueMs >= this.#compaction.atMs + COMPACT_EVERY_MS) calls.push(this.#compact(dueMs))
    return calls
  }

  async #write(object: number): Promise<void> {
    const previous = this.#writing.get(object)
    const put = (): Promise<void> => this.#compareAndPut(object)
    const write = previous === undefined ? put() : previous.then(put, put)
    this.#writing.set(object, write)
    try {
      await write
    } finally {
      if (this.#writing.get(object) === write) this.#writing.delete(object)
    }
    this.#watches[Math.floor(object / NAMESPACE_OBJECTS) % this.#watches.length]!.due++
  }

  /** Puts the object if its revision is the known one, and otherwise gets it. */
  async #compareAndPut(object: number): Promise<void> {
    const key = keyOf(object)
    const MOD = 2
    const compare = [
      varintField(2, MOD),
      bytesField(3, key),
      varintField(6, this.#revisions[object]!),
    ]
    const put = Buffer.concat([bytesField(1, key), bytesField(2, valueOf(object))])
    const { message } = await this.#call('KV/Txn', [
      bytesField(1, Buffer.concat(compare)),
      bytesField(2, bytesField(2, put)),
      bytesField(3, bytesField(1, bytesField(1, key))),
    ])
    if (numberAt(message, 2) !== 1) {
      // An earlier write failed, and was applied nevertheless.
      this.#revisions[object] = numberAt(message, 3, 1, 2, 3)
      throw new Error('a compare failed')
    }
    const revision = numberAt(message, 1, 3)
    this.#revisions[object] = revision
    this.#revision = Math.max(this.#revision, revision)
  }

  async #renew(namespace: number): Promise<void> {
    const id = varintField(1, firstLeaseId + namespace)
    const { message } = await this.#call('Lease/LeaseKeepAlive', [id])
    assert(numberAt(message, 3) > 0, 'a lease is renewed')
  }

  /** Reads page after page at one revision. Each page counts as a call. */
  async #list(number: number, dueMs: number): Promise<void> {
    const objects = this.#revisions.length
    const first = (number % Math.ceil(objects / LIST_OBJECTS)) * LIST_OBJECTS
    const end = Math.min(first + LIST_OBJECTS, objects)
    const rest = [
      bytesField(2, keyOf(end)),
      varintField(3, PAGE_OBJECTS),
      varintField(4, this.#revision),
    ]
    for (let at = first; at < end; at += PAGE_OBJECTS) {
      const page = this.#call('KV/Range', [bytesField(1, keyOf(at)), ...rest], false)
      await this.#timed(at === first ? dueMs : performance.now(), page)
      const leastBytes = Math.min(PAGE_OBJECTS, end - at) * VALUE_BYTES_MIN
      assert((await page).bytes > leastBytes, 'a page has its objects')
    }
  }

  async #compact(atMs: number): Promise<void> {
    const { revision } = this.#compaction
    this.#compaction = { atMs, revision: this.#revision }
    if (revision > 0 && revision < this.#revision) {
      await this.#call('KV/Compact', [varintField(1, revision)])
    }
  }

  /** Like the API server, each watch asks for the previous values too. */
  async #watch(endpoints: readonly Endpoint[]): Promise<void> {
    for (const [member, endpoint] of endpoints.entries()) {
      const count = Math.ceil((this.#namespaces - member) / endpoints.length)
      const watching = await Watching.open(endpoint, count, (watcher) => {
        const first = (watcher * endpoints.length + member) * NAMESPACE_OBJECTS
        const range = [bytesField(1, keyOf(first)), bytesField(2, keyOf(first + NAMESPACE_OBJECTS))]
        return Buffer.concat([...range, varintField(3, this.#revision + 1), varintField(6, 1)])
      })
      this.#watches.push({ watching, due: 0 })
    }
  }

  async #timed(startMs: number, call: Promise<unknown>): Promise<void> {
    await call
    this.#latency.record((performance.now() - startMs) * 1000)
  }

  #call(method: string, fields: readonly Buffer[], keepBody = true): Promise<CallResult> {
    const connection = this.#connections[this.#calls++ % this.#connections.length]!
    return callOnce(connection, `/etcdserverpb.${method}`, Buffer.concat(fields), { keepBody })
  }
}
