/**
 * Follows all keys of a cluster, Quorate or etcd, and yields whole, consecutive revisions with the
 * records that the source stores. Appended to a snapshot, they reproduce the source's HashKV.
 *
 * The revision at which a watch resumes arrives again. That exposes a source that was restored and
 * has written another history.
 *
 * Fragments are never requested: etcd cuts them in quadratic time, and may split a revision.
 */

import { ZERO_KEY, type Key } from '../base/key.ts'
import type { WatchResponse } from '../codec/generated/etcdserverpb.ts'
import { decodeKeyValue, Event_EventType, type Event } from '../codec/generated/mvccpb.ts'
import { encodeTombstone } from '../mvcc/kv.ts'
import { STATUS } from '../rpc/status.ts'
import { CallError } from './client-call.ts'
import type { EtcdClient } from './etcd-client.ts'
import { watchAndResume } from './watch.ts'

export interface FeedChange {
  readonly key: Key
  readonly isDeletion: boolean
  /** 0n for a deletion, and for a key without a lease. */
  readonly lease: bigint
  /** The stored `mvccpb.KeyValue`, which has only the key for a deletion. */
  readonly record: Uint8Array
}

export interface WholeRevision {
  readonly revision: number
  /** A change's index is its sub-revision. A key may occur twice, so never sort or merge them. */
  readonly changes: readonly FeedChange[]
}

export interface FeedPosition {
  /** The caller has everything up to this revision. */
  readonly revision: number
  /** All stored records of that revision, if known. The source must have no others. */
  readonly records?: readonly Uint8Array[] | undefined
  /** The source's id. Defaults to the id in its first response. */
  readonly clusterId?: string | undefined
}

export interface FeedBatch {
  /** Empty if the source only reports progress. */
  readonly revisions: readonly WholeRevision[]
  /** The last revision yielded so far. */
  readonly revision: number
  /** The source has reached at least this revision. It shows the lag, and is never a position. */
  readonly sourceRevision: number
}

export interface FeedOptions {
  /** Ends the feed without an error. */
  readonly signal?: AbortSignal | undefined
  /** Runs once for each outage, which the feed outlasts unless this throws. */
  readonly onOutage?: (error: unknown) => void
  /** How often an idle source is asked for its progress. Defaults to a second. */
  readonly progressMs?: number
  /** Lets Quorate gather events for a moment, which saves it most of its writes to the socket. */
  readonly gathers?: boolean
  /** Labels the watch in the console's list of a key's watchers. */
  readonly purpose?: 'standby' | 'backup'
}

export type FeedBreakKind = 'compacted' | 'gap' | 'rolled-back' | 'other-cluster'

/** The source cannot continue the caller's history. Only a new snapshot helps. */
export class FeedBreak extends Error {
  override readonly name = 'FeedBreak'
  readonly kind: FeedBreakKind

  constructor(kind: FeedBreakKind, message: string) {
    super(message)
    this.kind = kind
  }
}

/**
 * Yields the revisions after `from`, moving to another member when one fails. It reads only as fast
 * as the caller iterates. Throws a FeedBreak, or a CallError if the source refuses the user.
 */
export async function* followRevisions(
  client: EtcdClient,
  from: FeedPosition,
  { signal, onOutage, progressMs = 1000, gathers = false, purpose }: FeedOptions = {},
): AsyncGenerator<FeedBatch, void> {
  const cursor = new FeedCursor(from)
  const metadata: Record<string, string> = {}
  if (gathers) metadata['quorate-gather'] = 'true'
  if (purpose !== undefined) metadata['quorate-watcher'] = purpose
  const onBehind = async (response: WatchResponse): Promise<void> => {
    // Another cluster is reported as that, and not as one that has gone back.
    cursor.advance(response)
    cursor.checkReached(await currentRevision(client))
  }
  const all = { key: ZERO_KEY, rangeEnd: ZERO_KEY, after: from.revision }
  const options = { signal, progressMs, metadata, repeats: true, onBreak: onOutage, onBehind }
  for await (const { response } of watchAndResume(client, [all], options)) {
    yield cursor.advance(response)
  }
}

/** Reads the cluster's revision linearizably. The user must be allowed to read `key`. */
export async function currentRevision(client: EtcdClient, key = ZERO_KEY): Promise<number> {
  return (await client.kv.range({ key, countOnly: true })).header?.revision ?? 0
}

/** Turns watch responses into batches, and checks that they continue one history. */
export class FeedCursor {
  revision: number
  #records: readonly Uint8Array[] | undefined
  #clusterId: string
  #sourceRevision = 0

  constructor({ revision, records, clusterId = '' }: FeedPosition) {
    this.revision = revision
    this.#records = records
    this.#clusterId = clusterId
  }

  advance(response: WatchResponse): FeedBatch {
    const { header, events, canceled, compactRevision, cancelReason } = response
    this.#checkCluster(header?.clusterId ?? '')
    if (compactRevision > 0) {
      const text = `the source has compacted its history up to revision ${compactRevision}`
      throw new FeedBreak('compacted', `${text}, and the copy ends at ${this.revision}`)
    }
    if (canceled) {
      throw new CallError(STATUS.PERMISSION_DENIED, `the watch was refused: ${cancelReason}`)
    }
    const revisions = wholeRevisions(events)
    if (revisions[0]?.revision === this.revision) this.#checkRepeated(revisions.shift()?.changes)
    for (const { revision } of revisions) {
      if (revision !== this.revision + 1) {
        const text = `the source sent revision ${revision} after ${this.revision}`
        throw new FeedBreak('gap', text)
      }
      this.revision = revision
    }
    this.#records = revisions.at(-1)?.changes.map(({ record }) => record) ?? this.#records
    this.#sourceRevision = Math.max(this.#sourceRevision, this.revision, header?.revision ?? 0)
    return { revisions, revision: this.revision, sourceRevision: this.#sourceRevision }
  }

  checkReached(sourceRevision: number): void {
    if (sourceRevision >= this.revision) return
    const text = `the source has gone back from revision ${this.revision} to ${sourceRevision}`
    throw new FeedBreak('rolled-back', text)
  }

  #checkCluster(id: string): void {
    this.#clusterId ||= id
    if (id === '' || id === this.#clusterId) return
    throw new FeedBreak('other-cluster', `the source is now cluster ${id}, not ${this.#clusterId}`)
  }

  /** A compaction may have removed some changes of the repeated revision, but adds none. */
  #checkRepeated(changes: readonly FeedChange[] = []): void {
    const known = this.#records
    if (known === undefined) return
    let at = 0
    for (const { record } of changes) {
      let own = known[at++]
      while (own !== undefined && Buffer.compare(own, record) !== 0) own = known[at++]
      if (own !== undefined) continue
      const text = `the source has gone back and written another revision ${this.revision}`
      throw new FeedBreak('rolled-back', text)
    }
  }
}

function wholeRevisions(events: readonly Event[]): WholeRevision[] {
  const revisions: WholeRevision[] = []
  let changes: FeedChange[] = []
  for (const { type, kv } of events) {
    if (kv === undefined) continue
    const { key, modRevision, lease } = decodeKeyValue(kv)
    if (modRevision !== revisions.at(-1)?.revision) {
      changes = []
      revisions.push({ revision: modRevision, changes })
    }
    const isDeletion = type === Event_EventType.DELETE
    changes.push({ key, isDeletion, lease, record: isDeletion ? encodeTombstone(key) : kv })
  }
  return revisions
}
