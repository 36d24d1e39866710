/** Assembles the library's client from its parts, and closes them in order. */

import { setMaxListeners } from 'node:events'
import { reasonOf } from '../../base/reason.ts'
import { KVService } from '../../codec/etcdserverpb.ts'
import { optionsOfAddress } from '../address-options.ts'
import { ClientError } from '../client-error.ts'
import { EtcdClient } from '../etcd-client.ts'
import { LONGEST_TIMER_MS, type AlarmClock } from '../locks/alarm-clock.ts'
import { claimParts } from '../locks/claim.ts'
import { withinLimit } from '../time-limit.ts'
import { watchCalls } from './change-stream.ts'
import { ClientLeases } from './client-leases.ts'
import { ClientLocks } from './client-locks.ts'
import { keyCalls } from './key-calls.ts'
import { wholeNumber } from './messages.ts'
import { Namespace } from './namespace.ts'
import { checked, withOptionChecks } from './option-check.ts'
import { Requests } from './requests.ts'
import type { Client, ConnectOptions } from './types.ts'

/** It allows for two attempts that run into the server's own timeout of 7 seconds. */
const DEFAULT_TIMEOUT_MS = 15_000
/** `close` soon gives up on a silent cluster, because locks and leases expire by themselves. */
const CLOSE_SILENCE_SHARE = 1 / 8
const MIN_CLOSE_SILENCE_MS = 1000

export async function openClient(options: ConnectOptions, clock: AlarmClock): Promise<Client> {
  checked(options, ['endpoints', 'user', 'tls', 'namespace', 'timeoutMs', 'onProblem', 'signal'])
  const { timeoutMs = DEFAULT_TIMEOUT_MS, onProblem = (text) => process.emitWarning(text) } =
    options
  wholeNumber('timeoutMs', timeoutMs, 1, LONGEST_TIMER_MS)
  const names = new Namespace(options.namespace ?? '')
  const address = optionsOfAddress(options)
  const lookupTimeoutMs = Math.max(timeoutMs, address.dialTimeoutMs)
  const client = new EtcdClient({ ...address, callTimeoutMs: timeoutMs, lookupTimeoutMs })
  if (client.serverCount === 0) throw new TypeError('the option "endpoints" names no server')
  const closing = new AbortController()
  const closed = closing.signal
  setMaxListeners(0, closed)
  const requests = new Requests(client, closed, names)
  await greet(requests, options.signal)

  const onBreak = (error: unknown): void => {
    onProblem(`the wait for a lock was interrupted: ${reasonOf(error)}`)
  }
  const parts = claimParts(client, timeoutMs, onBreak, clock)
  const leases = new ClientLeases(requests, parts)
  const locks = new ClientLocks({ ...parts, leases, names, closed, onProblem })

  async function shutDown(): Promise<void> {
    closing.abort(new ClientError('ERR_CLOSED', 'the client is closed'))
    // The wait has a limit, because work may ignore its signal, or be the caller of `close`.
    const isIdle = await new Promise<boolean>((resolve) => {
      const cancel = clock.at(clock.nowMs() + timeoutMs, () => resolve(false))
      void locks
        .idle()
        .then(cancel)
        .then(() => resolve(true))
    })
    const silenceMs = Math.max(timeoutMs * CLOSE_SILENCE_SHARE, MIN_CLOSE_SILENCE_MS)
    const isServed = !isIdle || (await whileAnswered(client, locks.settled(), silenceMs))
    const revoked = leases.close()
    if (isServed) await whileAnswered(client, revoked, silenceMs)
    await client.shutDown()
  }
  let shutdown: Promise<void> | undefined
  const close = (): Promise<void> => (shutdown ??= shutDown())

  return withOptionChecks({
    ...keyCalls(requests),
    ...watchCalls(requests, clock, onProblem),
    lease: (given) => leases.grantToUser(given),
    withLock: (name, work, given) => locks.withLock(name, work, given),
    whileLeader: (name, work, given) => locks.whileLeader(name, work, given),
    close,
    [Symbol.asyncDispose]: close,
  })
}

/** Returns true when `calls` has ended, or false when no call has succeeded for `silenceMs`. */
async function whileAnswered(
  client: EtcdClient,
  calls: Promise<void>,
  silenceMs: number,
): Promise<boolean> {
  for (;;) {
    const { answeredMs } = client
    try {
      await withinLimit(calls, silenceMs, () => new Error('the cluster is silent'))
      return true
    } catch {
      if (client.answeredMs === answeredMs) return false
    }
  }
}

/** An empty transaction tests the address and the login, and needs no permission. */
async function greet(requests: Requests, signal: AbortSignal | undefined): Promise<void> {
  try {
    await requests.repeatable(KVService.txn, {}, signal)
  } catch (error) {
    await requests.client.shutDown()
    throw error
  }
}
