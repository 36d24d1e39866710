/** Records that a cut has removed from the key index, but has yet to delete from the backend. */

import type { Backend } from '../base/ports.ts'
import { encodeRevisionParts } from './revision.ts'

export class Leftovers {
  readonly puts = new DeleteQueue(false)
  readonly tombstones = new DeleteQueue(true)

  get isEmpty(): boolean {
    return this.puts.isEmpty && this.tombstones.isEmpty
  }

  add(main: number, sub: number, tombstone: boolean): void {
    const queue = tombstone ? this.tombstones : this.puts
    queue.add(main, sub)
  }
}

/**
 * Deletes records in the order in which they were added, so a key loses its oldest versions first.
 * etcd counts a key's versions when it opens a snapshot, and a gap would falsify the count.
 */
class DeleteQueue {
  readonly #hasTombstones: boolean
  /** Pairs of a main and a sub revision. Millions of objects would take three times the memory. */
  #parts: number[] = []
  #next = 0

  constructor(hasTombstones: boolean) {
    this.#hasTombstones = hasTombstones
  }

  get isEmpty(): boolean {
    return this.#parts.length === 0
  }

  add(main: number, sub: number): void {
    this.#parts.push(main, sub)
  }

  /** Returns the number of records deleted, at most `max`. */
  deleteFrom(backend: Backend, max: number): number {
    const parts = this.#parts
    let count = 0
    for (; count < max && this.#next < parts.length; count++) {
      const main = parts[this.#next++] ?? 0
      backend.delete(encodeRevisionParts(main, parts[this.#next++] ?? 0, this.#hasTombstones))
    }
    if (this.#next === parts.length) [this.#parts, this.#next] = [[], 0]
    return count
  }
}
