/** Collects the markers in a state of some keys. See `marker-keys.ts`. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Key } from '../base/key.ts'
import { isMarkerKey, revisionBefore } from '../base/marker-keys.ts'
import type { RemoteKeys } from './remote-keys.ts'
import type { KeyValue } from '../codec/generated/mvccpb.ts'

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
