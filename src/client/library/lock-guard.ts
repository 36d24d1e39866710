/** The options `lock` and `message` of a write. */

import type { Key } from '../../base/key.ts'
import { problemWithMessage } from '../../base/write-message.ts'
import type { AnyKey } from '../transport/cluster-address.ts'
import { asText } from './key-text.ts'
import { wholeNumber } from './messages.ts'
import type { Namespace } from './namespace.ts'
import type { AbortOptions, HeldLock, WriteOptions } from './types.ts'

/**
 * Maps a lock's `keyBytes` to its key in the cluster, so that it can guard writes in any namespace.
 */
export const wholeKeys = new WeakMap<Uint8Array, Key>()

export interface WriteGuard extends AbortOptions {
  readonly lock: { readonly name: string; readonly key: Key; readonly token: number } | undefined
  readonly message: string
}

export function guardOf(names: Namespace, options: WriteOptions<AnyKey> = {}): WriteGuard {
  const { lock, signal, message = '' } = options
  if (typeof message !== 'string') throw new TypeError('the message must be a string')
  const problem = problemWithMessage(message)
  if (problem !== undefined) throw new RangeError(problem)
  if (lock === undefined) return { lock, signal, message }
  if (typeof lock !== 'object' || lock === null)
    throw new TypeError('pass the lock itself, or leave the option "lock" out')
  // A token of 0 would match exactly when the lock is gone.
  const token = wholeNumber('lock.token', lock.token, 1)
  const name = asText(lock.key, 'lock.key')
  return {
    lock: { name, key: wholeKeys.get((lock as HeldLock).keyBytes) ?? names.key(name), token },
    signal,
    message,
  }
}
