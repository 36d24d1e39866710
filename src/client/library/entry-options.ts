/** Reads the options that `connect`, `watchConfig`, `registerService` and `watchService` share. */

import { optionsOfAddress } from './address-options.ts'
import type { AnyKey, SharedOptions } from '../transport/cluster-address.ts'
import type { ClientOptions } from '../etcd-client.ts'
import { LONGEST_TIMER_MS } from '../time/alarm-clock.ts'
import { keyOf } from './key-text.ts'
import { wholeNumber } from './messages.ts'
import { Namespace } from './namespace.ts'
import { checked } from './option-check.ts'

const SHARED = ['endpoints', 'user', 'identityToken', 'tls', 'namespace', 'timeoutMs', 'onProblem']

export interface EntryOptions<Options> {
  /** A copy of the caller's object. */
  readonly options: Options
  readonly connection: ClientOptions
  readonly names: Namespace
}

/** `own` names the other options of the entry point. */
export function entryOptions<Options extends SharedOptions<AnyKey>>(
  given: Options,
  own: readonly string[],
): EntryOptions<Options> {
  const options = checked(given, [...SHARED, ...own])
  const { namespace, timeoutMs } = options
  const names = new Namespace(keyOf(namespace ?? '', 'the option "namespace"'))
  const address = optionsOfAddress(options)
  if (address.endpoints.length === 0) throw new TypeError('the option "endpoints" names no server')
  const callTimeoutMs =
    timeoutMs === undefined
      ? address.callTimeoutMs
      : wholeNumber('timeoutMs', timeoutMs, 1, LONGEST_TIMER_MS)
  return { options, names, connection: { ...address, callTimeoutMs } }
}
