/**
 * A small program that uses `quorate/client` as the docs advise. It works in rounds, and prints the
 * first revision of each round that succeeds. On SIGTERM it only closes its client.
 */

import { readFileSync } from 'node:fs'
import { setTimeout as elapse } from 'node:timers/promises'
import type * as Library from '../../../src/client.ts'

export interface ProgramOptions {
  /** The first round also sends this many requests of 10 kB at once. */
  readonly burst?: number
  /** Plants a bug, for a control. */
  readonly leaksTimer?: boolean
}

export interface ProgramSettings extends ProgramOptions {
  /** The URL of the built client. */
  readonly library: string
  readonly endpoints: string
  readonly tlsFiles?: Readonly<Record<'ca' | 'cert' | 'key', string>> | undefined
  readonly prefix: string
}

const PAUSE_MS = 250
const PUTS = 5
const TTL_SECONDS = 5
const BURST_VALUE = 'x'.repeat(10_000)

const settings = JSON.parse(process.argv[2] ?? '') as ProgramSettings
const { prefix } = settings
const { connect, ClientError } = (await import(settings.library)) as typeof Library
const stopping = new AbortController()
const { signal } = stopping
let { burst = 0 } = settings
let keys = 0
let changes: AsyncGenerator<Library.WatchedChange, void> | undefined
let lease: Library.HeldLease | undefined

/** Only the client's documented errors are expected. Any other one ends the program. */
function report(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error
  console.error(`${error.code}: ${error.message}`)
}

async function open(): Promise<Library.Client | undefined> {
  const { endpoints, tlsFiles } = settings
  const tls = tlsFiles && {
    ca: readFileSync(tlsFiles.ca),
    cert: readFileSync(tlsFiles.cert),
    key: readFileSync(tlsFiles.key),
  }
  const onProblem = (reason: string): void => console.error(reason)
  return await connect({ endpoints, ...(tls && { tls }), signal, onProblem }).catch(report)
}

/** Waits for all calls, so that rounds do not overlap. */
async function atOnce(count: number, call: () => Promise<unknown>): Promise<void> {
  const results = await Promise.allSettled(Array.from({ length: count }, call))
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

async function round(db: Library.Client): Promise<void> {
  const newKey = (): string => `${prefix}keys/${keys++}`
  const key = newKey()
  const { revision } = await db.put(key, 'first')
  changes ??= db.watch(`${prefix}keys/`, { prefix: true, after: revision - 1 })
  if ((await db.get(key)) === undefined) throw new Error(`${key} is lost`)
  await atOnce(PUTS, () => db.put(newKey(), 'more'))
  // The condition fails, so the burst goes through the log but stays out of the history.
  const large = { compare: [{ key, version: 0 }], success: [{ put: key, value: BURST_VALUE }] }
  await atOnce(burst, () => db.txn(large))
  burst = 0
  if (lease?.signal.aborted !== false) lease = await db.lease({ ttl: TTL_SECONDS })
  // A new name, because a lock that could not be released stays until it expires.
  await db.withLock(`${prefix}locks/${keys}`, (lock) => db.put(newKey(), 'locked', { lock }))
  for (let seen = 0; seen < revision;) {
    const { done, value } = await changes.next()
    if (done && signal.aborted) return
    if (done) throw new Error('the watch has ended')
    seen = value.revision
  }
  console.log(`revision ${revision}`)
}

let db: Library.Client | undefined
process.once('SIGTERM', () => {
  stopping.abort()
  void db?.close()
})
if (settings.leaksTimer === true) setInterval(() => undefined, PAUSE_MS)
console.log('started')
while (!signal.aborted) {
  db ??= await open()
  if (db !== undefined) await round(db).catch(report)
  await elapse(PAUSE_MS)
}
await db?.close()
