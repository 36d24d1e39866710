/**
 * Sends the page's writes of keys and leases, except for a revert or an import. Each write names
 * the state that the user saw, and the server refuses it if that state has changed. If a response
 * is lost, the history shows whether the write took effect, so callers only get true results.
 */

import type { RevokeResponse, Written, WrittenRequest, WrittenResponse } from '../write-types.ts'
import { endOfPrefix, toBase64, type Bytes } from './bytes.ts'
import { readKey, type KeyValue } from './key-value.ts'
import { ask, isSilence, ServerError, write } from './server.ts'
import { user } from './session.ts'
import { t } from './texts.ts'

export interface ShownKey {
  readonly key: Bytes
  /** The mod revision; 0 if the key did not exist. */
  readonly revision: number
}

/** Puts a value and keeps the key's lease. Without a value, it deletes the key. */
export interface KeyWrite extends ShownKey {
  readonly value?: Bytes
  /** Other keys that must not have changed either. */
  readonly related?: readonly ShownKey[]
}

/** Deletes a folder, unless one of its keys was put after `revision`. */
export interface FolderDeletion {
  readonly folder: Bytes
  readonly revision: number
}

/** Revokes a lease, unless its keys differ from those of `digest`. The ID is in decimal. */
export interface Revocation {
  readonly lease: string
  readonly digest: string
}

export type GuardedWrite = KeyWrite | FolderDeletion | Revocation

export type SaveResult =
  | { readonly type: 'saved'; readonly revision: number }
  /** Someone else changed the key first. `current` is undefined if they deleted it. */
  | { readonly type: 'changed'; readonly current: KeyValue | undefined }

interface TxnResponse {
  readonly header: { readonly revision: string }
  readonly succeeded?: boolean
  readonly responses?: readonly { readonly response_delete_range?: { readonly deleted?: string } }[]
}

/** The gRPC codes DEADLINE_EXCEEDED and UNAVAILABLE, which leave a write's outcome open. */
const OPEN_CODES = [4, 14]
const PAUSE_MS = 1000
const ATTEMPTS = 3
/** A write is not sent again later than this, because its user may have moved on. */
const RESEND_MS = 60_000
/** A revocation has no Undo, so nobody needs its revision. */
const REVOKED: Written = { revision: 0, count: 0 }

/** Returns undefined, and writes nothing, if the state that the user saw has changed. */
export async function sendGuarded(
  guarded: GuardedWrite,
  message: string,
): Promise<Written | undefined> {
  if ('lease' in guarded) return revoke(guarded, message)
  if ('folder' in guarded) {
    const sought = { key: toBase64(guarded.folder), isFolder: true, since: guarded.revision }
    return transact(folderTxn(guarded), sought, message)
  }
  // Only a change after this read can be our own write.
  const { revision: since, found } = await readKey(guarded.key)
  if ((found?.modRevision ?? 0) > guarded.revision) return undefined
  const value = guarded.value === undefined ? undefined : toBase64(guarded.value)
  const sought = { key: toBase64(guarded.key), isFolder: false, value, since }
  return transact(keyTxn(guarded), sought, message)
}

/** Puts a value if the key's mod revision is still `revision`. */
export async function saveKey(
  key: Bytes,
  value: Bytes,
  revision: number,
  message = '',
): Promise<SaveResult> {
  const written = await sendGuarded({ key, value, revision }, message)
  if (written !== undefined) return { type: 'saved', revision: written.revision }
  return { type: 'changed', current: (await readKey(key)).found }
}

/** Whether a write that failed with this error may have taken effect all the same. */
export function isInDoubt(error: unknown): boolean {
  // Any other type of error means that the response broke off.
  if (!(error instanceof ServerError)) return true
  return isSilence(error) || OPEN_CODES.includes(error.code) || error.code >= 500
}

export function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
}

function transact(
  txn: object,
  sought: WrittenRequest,
  message: string,
): Promise<Written | undefined> {
  const find = async (): Promise<Written | undefined> =>
    (await ask<WrittenResponse>('api/written', sought)).written ?? undefined
  const send = async (): Promise<Written | undefined> => {
    const { header, succeeded, responses } = await write<TxnResponse>('v3/kv/txn', txn, message)
    // A browser may repeat a request by itself, so our own write may have failed the guard.
    if (succeeded !== true) return find()
    const count = Number(responses?.[0]?.response_delete_range?.deleted ?? 1)
    return { revision: Number(header.revision), count }
  }
  return settled(send, find)
}

function revoke(revocation: Revocation, message: string): Promise<Written | undefined> {
  const send = async (): Promise<Written | undefined> => {
    const { outcome } = await write<RevokeResponse>('api/revoke', revocation, message)
    return outcome === 'changed' ? undefined : REVOKED
  }
  const find = async (): Promise<Written | undefined> => {
    const { TTL } = await ask<{ TTL?: string }>('v3/lease/timetolive', { ID: revocation.lease })
    return TTL === '-1' ? REVOKED : undefined
  }
  return settled(send, find)
}

/** Sends a write until its outcome is known. The guard makes it safe to send more than once. */
async function settled(
  send: () => Promise<Written | undefined>,
  find: () => Promise<Written | undefined>,
): Promise<Written | undefined> {
  const sender = user.peek()
  const endMs = Date.now() + RESEND_MS
  for (let attempt = 1; ; attempt++) {
    try {
      return await send()
    } catch (error) {
      if (!isInDoubt(error)) throw error
      const written = await foundOut(find, sender)
      if (written !== undefined) return written
      if (attempt === ATTEMPTS || Date.now() > endMs) throw new Error(t('notApplied'))
    }
  }
}

/** Waits for as long as the outage lasts. One user's write is never continued as another's. */
async function foundOut(
  find: () => Promise<Written | undefined>,
  sender: string,
): Promise<Written | undefined> {
  while (user.peek() === sender) {
    try {
      return await find()
    } catch (error) {
      if (!isInDoubt(error)) break
      await pause()
    }
  }
  throw new Error(t('outcomeUnknown'))
}

function keyTxn({ key, value, revision, related = [] }: KeyWrite): object {
  const own = { key: toBase64(key) }
  return {
    compare: [{ key, revision }, ...related].map((shown) => ({
      key: toBase64(shown.key),
      target: 'MOD',
      mod_revision: shown.revision,
    })),
    success: [
      value === undefined
        ? { request_delete_range: own }
        : { request_put: { ...own, value: toBase64(value), ignore_lease: revision !== 0 } },
    ],
  }
}

function folderTxn({ folder, revision }: FolderDeletion): object {
  const range = { key: toBase64(folder), range_end: toBase64(endOfPrefix(folder)) }
  return {
    compare: [
      { ...range, target: 'MOD', result: 'LESS', mod_revision: revision + 1 },
      // Deleting an empty folder makes no revision, so Undo would take back someone else's.
      { ...range, target: 'VERSION', result: 'GREATER', version: 0 },
    ],
    success: [{ request_delete_range: range }],
  }
}
