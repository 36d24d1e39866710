/** Collects the markers in a state of some keys. See `marker-keys.ts`. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Key } from '../base/key.ts'
import { isMarkerKey, revisionBefore } from '../base/marker-keys.ts'
import type { EtcdClient } from '../client/etcd-client.ts'
import type { WireRange } from '../client/reads/key-pages.ts'
import { cancellationOf, watchAndResume } from '../client/watches/watch.ts'
import { decodeKeyValue, Event_EventType, type KeyValue } from '../codec/generated/mvccpb.ts'
import type { RemoteKeys } from './remote-keys.ts'

export type Marker = Pick<KeyValue, 'key' | 'createRevision'>

const POLL_MS = 200

export class FoundMarkers {
  readonly lasting: Marker[] = []
  /** A marker of a writer that is alive. */
  leased: Key | undefined
  /** Counts all records. */
  keyCount = 0

  add(page: readonly KeyValue[]): void {
    this.keyCount += page.length
    for (const { key, lease, createRevision } of page) {
      if (!isMarkerKey(key)) continue
      if (lease === 0n) this.lasting.push({ key, createRevision })
      else this.leased = key
    }
  }

  get before(): number | undefined {
    return revisionBefore(this.lasting)
  }
}

/** Waits until the writer of a leased marker has finished or died. */
export async function writerEnd(keys: RemoteKeys, key: Key): Promise<void> {
  while ((await keys.range({ key, countOnly: true })).count > 0) await sleep(POLL_MS)
}

/**
 * Whether a write had all its keys at `revision`: its `marker` was deleted before any other change.
 * That marker must be gone by now.
 */
export async function wasComplete(
  client: EtcdClient,
  range: WireRange,
  revision: number,
  marker: Key,
): Promise<boolean> {
  const watch = { ...range, after: revision, prevKv: true }
  for await (const { response } of watchAndResume(client, [watch], { wholeBytes: 0 })) {
    if (response.canceled) throw cancellationOf(response)
    for (const { type, kv, prevKv } of response.events) {
      const isDeleted = type === Event_EventType.DELETE
      const { key, lease } = decodeKeyValue((isDeleted ? prevKv : kv) ?? new Uint8Array(0))
      if (isDeleted && key === marker) return true
      if (lease === 0n && !isMarkerKey(key)) return false
    }
  }
  return false
}
