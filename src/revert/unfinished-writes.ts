/** The markers that other writes have left in a range. See `marker-keys.ts`. */

import type { Key } from '../base/key.ts'
import { isMarkerKey, markedKeyOf, revisionBefore } from '../base/marker-keys.ts'
import type { KeyValue } from '../codec/generated/mvccpb.ts'

export type Marker = Pick<KeyValue, 'key' | 'createRevision'>

export class UnfinishedWrites {
  readonly #completes: (marker: Marker) => boolean
  readonly #lasting: Marker[] = []
  /** The marked keys of writers that are alive. */
  readonly #live = new Set<Key>()

  /** `completes` says whether the write at hand repeats or undoes that of a marker. */
  constructor(completes: (marker: Marker) => boolean) {
    this.#completes = completes
  }

  add(page: readonly KeyValue[]): void {
    for (const { key, lease, createRevision } of page) {
      if (!isMarkerKey(key)) continue
      if (lease === 0n) this.#lasting.push({ key, createRevision })
      else this.#live.add(markedKeyOf(key))
    }
  }

  get isEmpty(): boolean {
    return this.#lasting.length === 0
  }

  /** The markers to remove once the write at hand has finished. */
  get completed(): Key[] {
    return this.#lasting.filter(this.#completes).map(({ key }) => key)
  }

  /** The revision before the first dead write that the write at hand leaves unfinished. */
  get beforeLeft(): number | undefined {
    const dead = this.#lasting.filter(({ key }) => !this.#live.has(markedKeyOf(key)))
    return revisionBefore(dead.filter((marker) => !this.#completes(marker)))
  }
}
