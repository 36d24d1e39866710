/** Reads, watches and writes keys through the JSON API. Writes are compare-and-swap. */

import { endOfPrefix, fromBase64, toBase64, type Bytes } from './bytes.ts'
import { ask, stream } from './server.ts'

export interface KeyValue {
  readonly key: Bytes
  readonly value: Bytes
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  /** Decimal; empty for none. */
  readonly lease: string
}

/** The API omits fields that are zero or empty. */
export interface WireKeyValue {
  readonly key?: string
  readonly value?: string
  readonly create_revision?: string
  readonly mod_revision?: string
  readonly version?: string
  readonly lease?: string
}

export interface KeyEvent {
  readonly isDeletion: boolean
  readonly now: KeyValue
  /** The previous version; undefined for a new key. */
  readonly before: KeyValue | undefined
}

interface WatchMessage {
  readonly header: { readonly revision?: string }
  readonly created?: boolean
  readonly canceled?: boolean
  readonly cancel_reason?: string
  readonly compact_revision?: string
  readonly events?: readonly {
    readonly type?: 'DELETE'
    readonly kv: WireKeyValue
    readonly prev_kv?: WireKeyValue
  }[]
}

export interface WatchUpdate {
  /** The server's revision at the time of the message. */
  readonly revision: number
  readonly events: readonly KeyEvent[]
}

export type SaveResult =
  | { readonly type: 'saved'; readonly revision: number }
  /** Someone else changed the key first. `current` is undefined if they deleted it. */
  | { readonly type: 'changed'; readonly current: KeyValue | undefined }

interface RangeResponse {
  readonly header: { readonly revision: string }
  readonly kvs?: readonly WireKeyValue[]
  readonly more?: boolean
}

interface DeleteResponse {
  readonly header: { readonly revision: string }
  readonly deleted?: string
}

interface TxnResponse {
  readonly header: { readonly revision: string }
  readonly succeeded?: boolean
  readonly responses?: readonly {
    readonly response_range?: { readonly kvs?: readonly WireKeyValue[] }
  }[]
}

const KEYS_AT_ONCE = 500

function fromWire(kv: WireKeyValue): KeyValue {
  return {
    key: fromBase64(kv.key),
    value: fromBase64(kv.value),
    createRevision: Number(kv.create_revision ?? 0),
    modRevision: Number(kv.mod_revision ?? 0),
    version: Number(kv.version ?? 0),
    lease: kv.lease ?? '',
  }
}

/** Uses a serializable read, which works without a leader. */
export async function readKey(
  key: Bytes,
  abort?: AbortSignal,
): Promise<{ readonly revision: number; readonly found: KeyValue | undefined }> {
  const request = { key: toBase64(key), serializable: true }
  const response = await ask<RangeResponse>('v3/kv/range', request, abort)
  const [kv] = response.kvs ?? []
  return { revision: Number(response.header.revision), found: kv && fromWire(kv) }
}

/**
 * Puts a value if the key's mod revision is still `modRevision` (0 means that it must not exist).
 * The key keeps its lease.
 */
export function saveKey(key: Bytes, value: Bytes, modRevision: number): Promise<SaveResult> {
  const put = { key: toBase64(key), value: toBase64(value), ignore_lease: modRevision !== 0 }
  return changeKey(key, modRevision, { request_put: put })
}

export function deleteKey(key: Bytes, modRevision: number): Promise<SaveResult> {
  return changeKey(key, modRevision, { request_delete_range: { key: toBase64(key) } })
}

export async function deleteFolder(
  folder: Bytes,
): Promise<{ readonly deleted: number; readonly revision: number }> {
  const range = { key: toBase64(folder), range_end: toBase64(endOfPrefix(folder)) }
  const response = await ask<DeleteResponse>('v3/kv/deleterange', range)
  return { deleted: Number(response.deleted ?? 0), revision: Number(response.header.revision) }
}

async function changeKey(key: Bytes, modRevision: number, change: object): Promise<SaveResult> {
  const own = { key: toBase64(key) }
  const response = await ask<TxnResponse>('v3/kv/txn', {
    compare: [{ ...own, target: 'MOD', mod_revision: modRevision }],
    success: [change],
    failure: [{ request_range: own }],
  })
  if (response.succeeded === true) {
    return { type: 'saved', revision: Number(response.header.revision) }
  }
  const [kv] = response.responses?.[0]?.response_range?.kvs ?? []
  return { type: 'changed', current: kv && fromWire(kv) }
}

/**
 * Puts keys in one transaction, so their number must fit --max-txn-ops. Returns the new revision,
 * or undefined if any mod revision differs from `modRevisions` (0 for a new key). The keys keep
 * their leases.
 */
export async function putKeys(
  pairs: readonly { readonly key: Bytes; readonly value: Bytes }[],
  modRevisions: readonly number[],
): Promise<number | undefined> {
  const response = await ask<TxnResponse>('v3/kv/txn', {
    compare: pairs.map(({ key }, i) => ({
      key: toBase64(key),
      target: 'MOD',
      mod_revision: modRevisions[i] ?? 0,
    })),
    success: pairs.map(({ key, value }, i) => ({
      request_put: {
        key: toBase64(key),
        value: toBase64(value),
        ignore_lease: (modRevisions[i] ?? 0) !== 0,
      },
    })),
  })
  return response.succeeded === true ? Number(response.header.revision) : undefined
}

/** Returns 0 for a key that does not exist. */
export async function readModRevisions(keys: readonly Bytes[]): Promise<number[]> {
  const success = keys.map((key) => ({
    request_range: { key: toBase64(key), keys_only: true, serializable: true },
  }))
  const { responses = [] } = await ask<TxnResponse>('v3/kv/txn', { success })
  return keys.map((_key, i) => {
    const [kv] = responses[i]?.response_range?.kvs ?? []
    return Number(kv?.mod_revision ?? 0)
  })
}

/** Yields all keys below a prefix in pages, all read at the same revision. */
export async function* readFolder(folder: Bytes): AsyncGenerator<readonly KeyValue[], void> {
  const end = toBase64(endOfPrefix(folder))
  let [start, revision] = [folder === '' ? ('\0' as Bytes) : folder, 0]
  for (;;) {
    const response = await ask<RangeResponse>('v3/kv/range', {
      key: toBase64(start),
      range_end: end,
      limit: KEYS_AT_ONCE,
      revision,
      serializable: true,
    })
    const keys = (response.kvs ?? []).map(fromWire)
    yield keys
    const last = keys.at(-1)
    if (last === undefined || response.more !== true) return
    start = `${last.key}\0` as Bytes
    if (revision === 0) revision = Number(response.header.revision)
  }
}

/** Yields the changes of a key or a prefix, starting at `startRevision`. */
export async function* watchKeys(
  key: Bytes,
  isPrefix: boolean,
  startRevision: number,
  abort: AbortSignal,
): AsyncGenerator<WatchUpdate, void> {
  const range = isPrefix
    ? { key: key === '' ? 'AA==' : toBase64(key), range_end: toBase64(endOfPrefix(key)) }
    : { key: toBase64(key) }
  const request = { create_request: { ...range, start_revision: startRevision, prev_kv: true } }
  for await (const message of stream<WatchMessage>('v3/watch', request, abort)) {
    if (message.canceled === true) throw new Error(message.cancel_reason ?? 'canceled')
    const events = (message.events ?? []).map((event) => ({
      isDeletion: event.type === 'DELETE',
      now: fromWire(event.kv),
      before: event.prev_kv && fromWire(event.prev_kv),
    }))
    yield { revision: Number(message.header.revision ?? 0), events }
  }
}
