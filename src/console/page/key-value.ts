/** One key through the JSON API: read, followed, and changed only as long as nobody else has. */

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

/** As in the API: what is zero or empty is left out. */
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
  /** What was there before; undefined for a new key. */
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

export interface WatchNews {
  /** The server's revision when it said so. */
  readonly revision: number
  readonly events: readonly KeyEvent[]
}

export type SaveResult =
  | { readonly type: 'saved'; readonly revision: number }
  /** Somebody else was quicker; undefined when the key is gone. */
  | { readonly type: 'changed'; readonly current: KeyValue | undefined }

interface RangeAnswer {
  readonly header: { readonly revision: string }
  readonly kvs?: readonly WireKeyValue[]
  readonly more?: boolean
}

interface TxnAnswer {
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

/** From this member alone: it is there without a leader too. */
export async function readKey(
  key: Bytes,
  abort?: AbortSignal,
): Promise<{ readonly revision: number; readonly found: KeyValue | undefined }> {
  const question = { key: toBase64(key), serializable: true }
  const answer = await ask<RangeAnswer>('v3/kv/range', question, abort)
  const [kv] = answer.kvs ?? []
  return { revision: Number(answer.header.revision), found: kv && fromWire(kv) }
}

/**
 * Puts a value where `modRevision` still is the key's, and 0 where there is no such key. A lease
 * that the key hangs on stays.
 */
export function saveKey(key: Bytes, value: Bytes, modRevision: number): Promise<SaveResult> {
  const put = { key: toBase64(key), value: toBase64(value), ignore_lease: modRevision !== 0 }
  return changeKey(key, modRevision, { request_put: put })
}

export function deleteKey(key: Bytes, modRevision: number): Promise<SaveResult> {
  return changeKey(key, modRevision, { request_delete_range: { key: toBase64(key) } })
}

async function changeKey(key: Bytes, modRevision: number, change: object): Promise<SaveResult> {
  const own = { key: toBase64(key) }
  const answer = await ask<TxnAnswer>('v3/kv/txn', {
    compare: [{ ...own, target: 'MOD', mod_revision: modRevision }],
    success: [change],
    failure: [{ request_range: own }],
  })
  if (answer.succeeded === true) {
    return { type: 'saved', revision: Number(answer.header.revision) }
  }
  const [kv] = answer.responses?.[0]?.response_range?.kvs ?? []
  return { type: 'changed', current: kv && fromWire(kv) }
}

/**
 * Puts keys, all of them or none, in one transaction; no more than a server takes in one. False when
 * one is not any more what `modRevisions` say, 0 for none. Leases stay.
 */
export async function putKeys(
  pairs: readonly { readonly key: Bytes; readonly value: Bytes }[],
  modRevisions: readonly number[],
): Promise<boolean> {
  const answer = await ask<TxnAnswer>('v3/kv/txn', {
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
  return answer.succeeded === true
}

/** 0 for a key that is not there. */
export async function readModRevisions(keys: readonly Bytes[]): Promise<number[]> {
  const success = keys.map((key) => ({
    request_range: { key: toBase64(key), keys_only: true, serializable: true },
  }))
  const { responses = [] } = await ask<TxnAnswer>('v3/kv/txn', { success })
  return keys.map((_key, i) => {
    const [kv] = responses[i]?.response_range?.kvs ?? []
    return Number(kv?.mod_revision ?? 0)
  })
}

/** All keys below a prefix as they are at one revision, some at a time. */
export async function* readFolder(folder: Bytes): AsyncGenerator<readonly KeyValue[], void> {
  const end = toBase64(endOfPrefix(folder))
  let [start, revision] = [folder === '' ? ('\0' as Bytes) : folder, 0]
  for (;;) {
    const answer = await ask<RangeAnswer>('v3/kv/range', {
      key: toBase64(start),
      range_end: end,
      limit: KEYS_AT_ONCE,
      revision,
      serializable: true,
    })
    const keys = (answer.kvs ?? []).map(fromWire)
    yield keys
    const last = keys.at(-1)
    if (last === undefined || answer.more !== true) return
    start = `${last.key}\0` as Bytes
    if (revision === 0) revision = Number(answer.header.revision)
  }
}

/** Changes of a key, or of all below a prefix, from `startRevision` on. */
export async function* watchKeys(
  key: Bytes,
  isPrefix: boolean,
  startRevision: number,
  abort: AbortSignal,
): AsyncGenerator<WatchNews, void> {
  const range = isPrefix
    ? { key: key === '' ? 'AA==' : toBase64(key), range_end: toBase64(endOfPrefix(key)) }
    : { key: toBase64(key) }
  const question = { create_request: { ...range, start_revision: startRevision, prev_kv: true } }
  for await (const message of stream<WatchMessage>('v3/watch', question, abort)) {
    if (message.canceled === true) throw new Error(message.cancel_reason ?? 'canceled')
    const events = (message.events ?? []).map((event) => ({
      isDeletion: event.type === 'DELETE',
      now: fromWire(event.kv),
      before: event.prev_kv && fromWire(event.prev_kv),
    }))
    yield { revision: Number(message.header.revision ?? 0), events }
  }
}
