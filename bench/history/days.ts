/** The writes of a store for settings, locks and services. Each lock and instance is a new key. */

import { setTimeout } from 'node:timers/promises'
import type { Client } from '../../src/client.ts'

const SETTINGS = 5000
const INSTANCES = 300
const CHANGES_PER_DAY = 200
/** Seven a minute. */
const LOCKS_PER_DAY = 10_080
const WRITERS = 128
const SETTING = 'x'.repeat(200)
const LARGE_SETTING = 'x'.repeat(4000)
const BLOB = 'x'.repeat(100_000)
const BLOBS = 20
const INSTANCE = '{"Addr":"192.0.2.10:8080","Metadata":{"zone":"a","version":"1.2.3"}}'

export class Days {
  count = 0
  readonly #db: Client
  #locks = 0

  constructor(db: Client) {
    this.#db = db
  }

  async setUp(): Promise<void> {
    await repeat((i) => i < SETTINGS && this.#db.put(settingKey(i), SETTING))
    await repeat((i) => i < INSTANCES && this.#db.put(instanceKey(i, 0), INSTANCE))
  }

  /** Changes some settings, replaces every instance, and runs a day's jobs. */
  async next(): Promise<void> {
    const db = this.#db
    const day = ++this.count
    await repeat(
      (i) => i < CHANGES_PER_DAY && db.put(settingKey(day * CHANGES_PER_DAY + i), SETTING),
    )
    await repeat((i) => i < INSTANCES && db.put(instanceKey(i, day), INSTANCE))
    await repeat((i) => i < INSTANCES && db.delete(instanceKey(i, day - 1)))
    await repeat((i) => i < LOCKS_PER_DAY && this.#lock())
  }

  /** Takes locks and rewrites large settings for this long. Returns the number of writes. */
  async rush(ms: number): Promise<number> {
    const endMs = performance.now() + ms
    let writes = 0
    const step = async (i: number): Promise<void> => {
      await this.#lock()
      await this.#db.put(settingKey(i), LARGE_SETTING)
      writes += 3
    }
    await repeat((i) => performance.now() < endMs && step(i))
    return writes
  }

  /** Overwrites a few keys of 100 kB, at no more than this rate, until `bytes` are written. */
  async flood(bytes: number, bytesPerSecond: number): Promise<void> {
    const startMs = performance.now()
    for (let written = 0; written < bytes; written += BLOBS * BLOB.length) {
      await setTimeout(Math.max(0, startMs + (1000 * written) / bytesPerSecond - performance.now()))
      await repeat((i) => i < BLOBS && this.#db.put(`/blobs/${i}`, BLOB))
    }
  }

  async #lock(): Promise<void> {
    const number = this.#locks++
    const key = `/locks/job-${number % 50}/${number.toString(16).padStart(16, '0')}`
    await this.#db.put(key, 'worker-12:31337')
    await this.#db.delete(key)
  }
}

/** Runs `step` with 0, 1, 2 and so on, many at once, until it returns false. */
async function repeat(step: (i: number) => Promise<unknown> | false): Promise<void> {
  let next = 0
  const writer = async (): Promise<void> => {
    for (let work = step(next++); work !== false; work = step(next++)) await work
  }
  await Promise.all(Array.from({ length: WRITERS }, writer))
}

function settingKey(i: number): string {
  return `/config/app-${i % 50}/setting-${i % SETTINGS}`
}

function instanceKey(i: number, day: number): string {
  return `/services/app-${i % 50}/instance-${i}-${day}`
}
