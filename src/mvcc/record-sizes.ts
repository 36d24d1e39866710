/** A table of the sizes of records, which are added in the order of their revisions. */

import type { Revision } from './revision.ts'

export const BYTES_PER_SIZE = 16

export class RecordSizes {
  readonly #mains: Float64Array
  readonly #subs: Uint32Array
  readonly #sizes: Uint32Array
  #count = 0

  /** The system supplies the memory only as the table fills. */
  constructor(capacity: number) {
    this.#mains = new Float64Array(capacity)
    this.#subs = new Uint32Array(capacity)
    this.#sizes = new Uint32Array(capacity)
  }

  get count(): number {
    return this.#count
  }

  get isFull(): boolean {
    return this.#count === this.#sizes.length
  }

  /** A full table ignores further records. */
  add({ main, sub }: Revision, bytes: number): void {
    if (this.isFull) return
    this.#mains[this.#count] = main
    this.#subs[this.#count] = sub
    this.#sizes[this.#count++] = bytes
  }

  get({ main, sub }: Revision): number | undefined {
    for (let low = 0, high = this.#count; low < high;) {
      const middle = (low + high) >>> 1
      const order = this.#mains[middle]! - main || this.#subs[middle]! - sub
      if (order === 0) return this.#sizes[middle]
      if (order < 0) low = middle + 1
      else high = middle
    }
    return undefined
  }
}
