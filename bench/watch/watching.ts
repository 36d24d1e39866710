/** Runs many watchers on a few connections, and counts their events. */

import { setTimeout as sleep } from 'node:timers/promises'
import { assert } from '../../src/base/assert.ts'
import { callOnce } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { MessageReader } from '../load-generator/message-reader.ts'
import { bytesField, readField } from '../load-generator/protobuf.ts'
import { encodeRequest } from '../load-generator/request.ts'
import type { Endpoint } from '../servers/server-process.ts'

const CONNECTIONS_MAX = 32
const CATCH_UP_LIMIT_MS = 120_000
/** The field number of `events` in a WatchResponse. */
export const EVENTS_FIELD = 11
const ZERO = Buffer.of(0)
export const ALL_KEYS = Buffer.concat([bytesField(1, ZERO), bytesField(2, ZERO)])

export class Watching {
  events = 0
  /** Called with every response that holds events. */
  onMessage: ((message: Buffer) => void) | undefined
  readonly #connections: GrpcConnection[]
  readonly #heard: number[] = []
  #failure: string | undefined

  private constructor(connections: GrpcConnection[]) {
    this.#connections = connections
  }

  /** `keysOf` gives the key and, for more than one, the end of the range that a watcher watches. */
  static async open(
    { host, port, certificate, token = '' }: Endpoint,
    watchers: number,
    keysOf: (watcher: number) => Buffer,
  ): Promise<Watching> {
    const connections = await Promise.all(
      Array.from({ length: Math.min(watchers, CONNECTIONS_MAX) }, () =>
        GrpcConnection.connect(host, port, certificate),
      ),
    )
    const watching = new Watching(connections)
    const created = Array.from({ length: watchers }, (_, i) => {
      const message = bytesField(1, keysOf(i))
      const request = encodeRequest(
        '/etcdserverpb.Watch/Watch',
        { authority: `${host}:${port}`, token },
        message,
      )
      return watching.#watch(i, connections[i % connections.length]!, request)
    })
    await Promise.all(created)
    return watching
  }

  /** Resolves when every watcher has received `events` events. Rejects if one does not. */
  async untilEach(events: number): Promise<void> {
    const endMs = performance.now() + CATCH_UP_LIMIT_MS
    while (this.#heard.some((heard) => heard < events)) {
      assert(this.#failure === undefined, `a watch ended: ${this.#failure}`)
      assert(performance.now() < endMs, 'every watcher gets every event', { events })
      await sleep(1)
    }
  }

  /** Resolves when the watchers have received `events` events in total. */
  async untilAll(events: number): Promise<void> {
    const endMs = performance.now() + CATCH_UP_LIMIT_MS
    while (this.events < events) {
      assert(this.#failure === undefined, `a watch ended: ${this.#failure}`)
      assert(performance.now() < endMs, 'every event is received', { events, heard: this.events })
      await sleep(1)
    }
  }

  /** Like `untilEach`, but also fails if a watcher receives more. */
  async untilExactly(events: number): Promise<void> {
    await this.untilEach(events)
    const isExact = this.#heard.every((heard) => heard === events)
    assert(isExact, 'no watcher gets an event twice', { events, most: Math.max(...this.#heard) })
  }

  close(): void {
    for (const connection of this.#connections) connection.close()
  }

  #watch(
    index: number,
    connection: GrpcConnection,
    request: ReturnType<typeof encodeRequest>,
  ): Promise<void> {
    this.#heard[index] = 0
    return new Promise((resolve) => {
      let isCreated = false
      const reader = new MessageReader((bytes, start, end) => {
        if (!isCreated) {
          isCreated = true
          return resolve()
        }
        const events = countEvents(bytes, start, end)
        this.#heard[index]! += events
        this.events += events
        this.onMessage?.(bytes.subarray(start, end))
      })
      connection.call(request, {
        onData: (bytes, start, end) => reader.push(bytes, start, end),
        onEnd: (status, message) => (this.#failure ??= `${status} ${message}`),
      })
    })
  }
}

/** Counts occurrences of the `events` field without decoding them. */
function countEvents(bytes: Buffer, start: number, end: number): number {
  let events = 0
  let at = start
  while (at < end) {
    const tag = bytes[at++]!
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = bytes[at++]!
      value += (byte & 0x7f) * scale
      if (byte < 0x80) break
    }
    if ((tag & 7) === 2) at += value
    if (tag >>> 3 === EVENTS_FIELD) events++
  }
  return events
}

export async function revisionOf(connection: GrpcConnection): Promise<number> {
  const { message } = await callOnce(connection, '/etcdserverpb.KV/Range', bytesField(1, ZERO))
  const [header] = readField(message, 1)
  return readField(header as Buffer, 3)[0] as number
}
