/**
 * The current user's permissions, so that pages offer only what will work. The server still checks
 * every request. A component that calls these functions renders again when the permissions change.
 */

import { computed } from '@preact/signals'
import { fromBase64, type Bytes } from './bytes.ts'
import { member } from './cluster-state.ts'
import { covers, outermost, prefixOf, rangeOf, rangeOfPrefix, type KeyRange } from './key-ranges.ts'
import { IS_READ_ONLY } from './shell-mode.ts'
import type { CallerState } from '../api-types.ts'

/** As text, so that a poll with the same permissions notifies nobody. */
const callerJson = computed(() => JSON.stringify(member.value?.caller ?? null))
const caller = computed(() => JSON.parse(callerJson.value) as CallerState | null)

export const isAuthEnabled = computed(() => caller.value?.isAuthEnabled === true)
/** True for everyone while authentication is off. */
export const isAdministrator = computed(() => caller.value?.isAdministrator !== false)

export const readableRanges = computed(() => rangesFor('read'))
const writableRanges = computed(() => (IS_READ_ONLY ? [] : rangesFor('write')))

/** The outermost prefixes that the user may read; the empty prefix if that is every key. */
export const readablePrefixes = computed(() =>
  readableRanges.value.map(prefixOf).filter((prefix) => prefix !== undefined),
)

export function mayReadPrefix(prefix: Bytes): boolean {
  return covers(readableRanges.value, rangeOfPrefix(prefix))
}

/** Always false in a read-only console, like `mayWritePrefix`. */
export function mayWrite(key: Bytes): boolean {
  return covers(writableRanges.value, rangeOf(key))
}

export function mayWritePrefix(prefix: Bytes): boolean {
  return covers(writableRanges.value, rangeOfPrefix(prefix))
}

export function mayWriteAnyKey(): boolean {
  return writableRanges.value.length > 0
}

function rangesFor(access: 'read' | 'write'): KeyRange[] {
  if (isAdministrator.value) return [rangeOfPrefix('' as Bytes)]
  const granted = caller.value?.permissions.filter(({ type }) => type.includes(access)) ?? []
  return outermost(
    granted.map(({ key, rangeEnd }) => rangeOf(fromBase64(key), fromBase64(rangeEnd))),
  )
}
