/**
 * Finds the caller's own writes in the history, after their response was lost. A guarded write is
 * the first change of its key after the guard was read, so no other change has to be looked at.
 */

import { endOfPrefix, prefixRange } from '../../base/key-range.ts'
import type { Key } from '../../base/key.ts'
import { countUpTo, entryAt, newestMain } from '../../mvcc/key-index.ts'
import { valueOf } from '../../mvcc/kv.ts'
import type { Caller } from '../../server/caller.ts'
import { etcdError } from '../../server/errors.ts'
import type { AppliedState, MemberView } from '../../server/member-view.ts'
import type { Written, WrittenResponse } from '../write-types.ts'
import { invalidArgument, type ConsoleRequest } from './console-request.ts'
import { pairOfKey, pairOfPrefix } from './prefix.ts'
import { nearestReadable } from './revert/stored-differences.ts'

export async function viewWritten(
  { applier, access, readIndex }: MemberView,
  request: ConsoleRequest,
  caller: Caller,
): Promise<WrittenResponse> {
  const key = request.key('key')
  const since = request.integer('since')
  const isFolder = request.flag('isFolder')
  if (since === undefined) throw invalidArgument('since is required')
  const outcome = await readIndex.wait()
  if (outcome !== 'ready') throw etcdError(outcome)
  access.check({ case: 'range', value: isFolder ? pairOfPrefix(key) : pairOfKey(key) }, caller)
  if (isFolder) return { written: ownDeletion(applier, caller, key, since) ?? null }
  const revision = ownWrite(applier, caller, key, request.bytes('value'), since)
  return { written: revision === undefined ? null : { revision, count: 1 } }
}

/**
 * Returns the revision of the key's first change after `since`, if the caller made it and it gave
 * the key this value. An undefined value stands for a deletion.
 */
export function ownWrite(
  { store, stamps }: AppliedState,
  { identity }: Caller,
  key: Key,
  value: Uint8Array | undefined,
  since: number,
): number | undefined {
  const index = store.index.get(key)
  if (index === undefined || newestMain(index) <= since) return undefined
  const { main, version } = entryAt(index, countUpTo(index, since))
  if (identity.type !== 'client' || stamps.get(main)?.author !== identity.user) return undefined
  if (value === undefined) return version === 0 ? main : undefined
  const stored = store.versionAt(key, Math.max(main, store.compactedRevision))
  if (stored?.modRevision.main !== main) return undefined
  return Buffer.compare(valueOf(store.recordOnce(stored.modRevision)), value) === 0
    ? main
    : undefined
}

/** Looks for the deletion of the folder's first key, and checks that it emptied the folder. */
function ownDeletion(
  state: AppliedState,
  caller: Caller,
  prefix: Key,
  since: number,
): Written | undefined {
  const { store } = state
  const range = prefixRange(prefix)
  const before = nearestReadable(store, since)
  const [first] = store.versionsAt(prefix, endOfPrefix(prefix), before, 1)
  const revision = first && ownWrite(state, caller, first.key, undefined, before)
  if (revision === undefined || store.count(range, revision) > 0) return undefined
  return { revision, count: store.count(range, revision - 1) }
}
