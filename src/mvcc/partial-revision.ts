/** Collects a revision from the batches of a scan. It keeps only the outline of a large one. */

import type { HistoricChange } from './history.ts'
import { CHANGE_BYTES, type RevisionEvents } from './recent-revisions.ts'
import { OutlineBuilder } from './revision-outline.ts'
import { WatchEvent } from './watch-event.ts'

export class PartialRevision {
  readonly revision: number
  #events: WatchEvent[] = []
  #roomBytes: number
  #outline: OutlineBuilder | undefined

  /** A revision is large if it has several changes that take more than `listedBytes`. */
  constructor(revision: number, listedBytes: number) {
    this.revision = revision
    this.#roomBytes = listedBytes
  }

  add({ revision: { main, sub }, change }: HistoricChange): void {
    if (this.#outline !== undefined) return this.#outline.addKey(change.key, sub)
    this.#events.push(new WatchEvent(main, sub, change, true))
    this.#roomBytes -= CHANGE_BYTES + change.record.length
    if (this.#roomBytes >= 0 || this.#events.length === 1) return
    this.#outline = new OutlineBuilder(this.#events)
    this.#events = []
  }

  finish(): RevisionEvents {
    return { revision: this.revision, events: this.#events, outline: this.#outline?.finish() }
  }
}
