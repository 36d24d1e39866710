/** The clients of an ordinary cluster: writers, watchers, lease holders and Prometheus. */

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { assert } from '../../src/base/assert.ts'
import { callOnce } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { Histogram } from '../load-generator/histogram.ts'
import { bytesField, varintField } from '../load-generator/protobuf.ts'
import { encodeRequest } from '../load-generator/request.ts'
import { firstLeaseId, keyOf } from '../load-generator/workload.ts'
import type { Endpoint } from '../servers/server-process.ts'
import { Watching } from '../watch/watching.ts'

const KEYS = 3000
/** Each key has one watcher. */
const WATCHES = 30
const LEASES = 12
const LEASE_SECONDS = 30
const RENEW_MS = (LEASE_SECONDS * 1000) / 3
const SCRAPE_MS = 15_000
/** A prime, so that consecutive puts go to different watchers. */
const STRIDE = 1009

export class Clients {
  readonly #token: string
  readonly #value: Buffer
  readonly #connections: GrpcConnection[] = []
  readonly #watches: { readonly watching: Watching; due: number }[] = []
  readonly #timers: NodeJS.Timeout[] = []
  #puts = 0
  #failure: unknown

  constructor(token: string, valueBytes: number) {
    this.#token = token
    this.#value = randomBytes(valueBytes)
  }

  /** Spreads the clients over all members. */
  async open(endpoints: readonly Endpoint[], metricsUrls: readonly string[]): Promise<void> {
    const each = WATCHES / endpoints.length
    for (const [member, endpoint] of endpoints.entries()) {
      const { host, port, certificate } = endpoint
      this.#connections.push(await GrpcConnection.connect(host, port, certificate))
      const watching = await Watching.open({ ...endpoint, token: this.#token }, each, (watcher) => {
        const first = ((member * each + watcher) * KEYS) / WATCHES
        const end = first + KEYS / WATCHES
        return Buffer.concat([bytesField(1, keyOf(first)), bytesField(2, keyOf(end))])
      })
      this.#watches.push({ watching, due: 0 })
    }
    const renewals = Array.from({ length: LEASES }, (_, lease) => this.#grant(lease))
    this.#repeat(await Promise.all(renewals), RENEW_MS)
    const scrapes = metricsUrls.map((url) => () => void scrape(url).catch(this.#fail))
    this.#repeat(scrapes, SCRAPE_MS)
  }

  /** Starts puts on a schedule, whatever the responses. Rejects if any client has failed. */
  async write(rate: number, seconds: number): Promise<Histogram> {
    const latency = new Histogram()
    const running = new Set<Promise<unknown>>([sleep(seconds * 1000)])
    const startMs = performance.now()
    for (let i = 0; i < rate * seconds && this.#failure === undefined; i++) {
      const waitMs = startMs + (i * 1000) / rate - performance.now()
      if (waitMs > 0) await sleep(Math.ceil(waitMs))
      const put = this.#put()
        .then((ms) => latency.record(ms * 1000), this.#fail)
        .finally(() => running.delete(put))
      running.add(put)
    }
    await Promise.all(running)
    if (this.#failure !== undefined) throw new Error('a client failed', { cause: this.#failure })
    for (const { watching, due } of this.#watches) await watching.untilAll(due)
    return latency
  }

  close(): void {
    for (const timer of this.#timers) clearInterval(timer)
    for (const { watching } of this.#watches) watching.close()
    for (const connection of this.#connections) connection.close()
  }

  readonly #fail = (reason: unknown): void => void (this.#failure ??= reason)

  async #put(): Promise<number> {
    const key = (this.#puts * STRIDE) % KEYS
    this.#watches[Math.floor((key * this.#watches.length) / KEYS)]!.due++
    const put = Buffer.concat([bytesField(1, keyOf(key)), bytesField(2, this.#value)])
    const connection = this.#connections[this.#puts++ % this.#connections.length]!
    const options = { token: this.#token, keepBody: false }
    return (await callOnce(connection, '/etcdserverpb.KV/Put', put, options)).elapsedMs
  }

  /** Returns a function that renews the new lease. */
  async #grant(lease: number): Promise<() => void> {
    const connection = this.#connections[lease % this.#connections.length]!
    const user = { authority: 'bench', token: this.#token }
    const id = firstLeaseId + lease
    const grant = Buffer.concat([varintField(1, LEASE_SECONDS), varintField(2, id)])
    await callOnce(connection, '/etcdserverpb.Lease/LeaseGrant', grant, user)
    const renewal = encodeRequest('/etcdserverpb.Lease/LeaseKeepAlive', user, varintField(1, id))
    const stream = connection.open(renewal, { onEnd: (_status, text) => this.#fail(text) })
    return () => stream.send(renewal)
  }

  /** Runs each task once in each period, evenly apart. */
  #repeat(tasks: readonly (() => void)[], periodMs: number): void {
    let next = 0
    this.#timers.push(setInterval(() => tasks[next++ % tasks.length]!(), periodMs / tasks.length))
  }
}

async function scrape(url: string): Promise<void> {
  const response = await fetch(`${url}/metrics`)
  assert((await response.text()).includes('etcd_server_has_leader'), 'a scrape has the metrics')
}
