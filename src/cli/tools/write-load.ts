/** Writes random keys over many connections, and records how long each write takes. */

import { randomBytes } from 'node:crypto'
import { setTimeout as elapse } from 'node:timers/promises'
import type { Key } from '../../base/key.ts'
import { reasonOf } from '../../base/reason.ts'
import { withClient } from '../../client/endpoints.ts'
import type { ClientOptions, EtcdClient } from '../../client/etcd-client.ts'

/** The load stops after `seconds` or `count` writes. Without `perSecond` it is not paced. */
export interface Load {
  readonly clients: number
  readonly keyBytes: number
  readonly valueBytes: number
  readonly perSecond?: number
  readonly seconds?: number
  readonly count?: number
}

export interface LoadResult {
  /** In seconds, for each successful write. */
  readonly latencies: readonly number[]
  /** The number of failed writes, by reason. */
  readonly errors: ReadonlyMap<string, number>
  readonly seconds: number
}

export async function runLoad(
  options: ClientOptions,
  prefix: Key,
  load: Load,
  interrupted: Promise<void>,
): Promise<LoadResult> {
  const { perSecond = Infinity, seconds = Infinity, count = Infinity } = load
  const value = new Uint8Array(load.valueBytes)
  const latencies: number[] = []
  const errors = new Map<string, number>()
  const startMs = performance.now()
  let endMs = startMs + seconds * 1000
  void interrupted.then(() => (endMs = 0))
  let started = 0
  const write = async (client: EtcdClient): Promise<void> => {
    while (started < count) {
      const dueMs = startMs + (started++ * 1000) / perSecond
      if (Math.max(dueMs, performance.now()) >= endMs) return
      if (dueMs > performance.now()) await elapse(dueMs - performance.now())
      const key = (prefix + randomBytes(8).toString('hex').padEnd(load.keyBytes, '0')) as Key
      const sentMs = performance.now()
      try {
        await client.kv.put({ key, value })
        latencies.push((performance.now() - sentMs) / 1000)
      } catch (error) {
        errors.set(reasonOf(error), (errors.get(reasonOf(error)) ?? 0) + 1)
      }
    }
  }
  const { endpoints } = options
  const writers = Array.from({ length: load.clients }, (_, index) => {
    // Each client starts at another endpoint, which spreads the load.
    const first = index % endpoints.length
    return withClient(
      { ...options, endpoints: [...endpoints.slice(first), ...endpoints.slice(0, first)] },
      write,
    )
  })
  await Promise.all(writers)
  return { latencies, errors, seconds: (performance.now() - startMs) / 1000 }
}
