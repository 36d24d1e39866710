/** Helpers for the tests of `quorate/client`. */

import { expect, onTestFinished, vi } from 'vitest'
import type {
  AnyKey,
  Client,
  ClientError,
  ClientNamespace,
  ConnectOptions,
  HeldLock,
  ListOptions,
  LockOptions,
} from '../../../src/client.ts'
import { optionsOfAddress } from '../../../src/client/library/address-options.ts'
import { EtcdClient } from '../../../src/client/etcd-client.ts'
import { openClient } from '../../../src/client/library/client-assembly.ts'
import { MONOTONIC_CLOCK } from '../../../src/client/time/alarm-clock.ts'
import { onAbort } from '../../../src/client/time/signals.ts'
import { deferred } from '../../support/deferred.ts'
import { PATIENCE_MS } from '../../support/patience.ts'

/** In seconds. No stall of the machine lets such a lease expire. */
export const ttl = 36_000

export async function open(
  options: ConnectOptions<AnyKey>,
  clock = MONOTONIC_CLOCK,
): Promise<Client<AnyKey>> {
  const db = await openClient(
    { timeoutMs: PATIENCE_MS, onProblem: () => undefined, ...options },
    clock,
  )
  onTestFinished(() => db.close())
  return db
}

/** Acts on the cluster without the library. */
export function operator(options: ConnectOptions): EtcdClient {
  const timeouts = { callTimeoutMs: PATIENCE_MS, dialTimeoutMs: PATIENCE_MS }
  const client = new EtcdClient({ ...optionsOfAddress(options), ...timeouts })
  onTestFinished(() => client.close())
  return client
}

/** Collects the process warnings of this test, each without its list of options. */
export function captureWarnings(): string[] {
  const warnings: string[] = []
  const spy = vi.spyOn(process, 'emitWarning')
  spy.mockImplementation((text) => void warnings.push(String(text).split(';')[0]!))
  onTestFinished(() => spy.mockRestore())
  return warnings
}

/** Returns "ok", or the error's code. */
export function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    (error: ClientError) => error.code ?? String(error),
  )
}

export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, resolve))
}

export async function keysOf<Key = string>(
  db: ClientNamespace<Key>,
  prefix: NoInfer<Key>,
  options?: ListOptions<NoInfer<Key>>,
): Promise<string[]> {
  const keys: string[] = []
  for await (const { key } of await db.list(prefix, options)) keys.push(key)
  return keys
}

export async function untilQueued(db: Client, name: string, count: number): Promise<void> {
  await expect.poll(() => keysOf(db, `${name}/`)).toHaveLength(count)
}

export interface Holding extends HeldLock {
  /** Lets the work return. Resolves with "ok", or the code of the error. */
  finish(): Promise<string>
}

/** Resolves once the lock is held. The work ignores its signal. */
export function take(
  db: ClientNamespace,
  name: string,
  options: LockOptions = {},
): Promise<Holding> {
  const done = deferred()
  onTestFinished(() => done.resolve())
  return new Promise((resolve, reject) => {
    const finish = (): Promise<string> => {
      done.resolve()
      return codeOf(call)
    }
    const work = (lock: HeldLock): Promise<void> => {
      resolve({ ...lock, finish })
      return done.promise
    }
    const call = db.withLock(name, work, { ttl, ...options })
    call.catch(reject)
  })
}
