/**
 * Collects the entries that are still live after all blocks. The unapplied part of a log may exceed
 * the memory, so only an outline of its committed entries is kept (see `RecoveredLog.evicted`).
 */

import { bisect } from '../../base/bisect.ts'
import type { Entry } from '../../raft/types.ts'
import type { RecoveredLog } from '../ports.ts'
import type { StoredBlock } from './log-block.ts'

/** The memory of an entry's objects. */
const ENTRY_BYTES = 160
const NO_DATA = new Uint8Array(0)

export class EntryReplay {
  readonly #bytesMax: number
  /** Its last entry is the last that was evicted. */
  #outline: Entry[] = []
  /** The contiguous entries after the outline. */
  #entries: Entry[] = []
  /** The memory that was added since the last eviction. */
  #bytes = 0

  constructor(bytesMax = Infinity) {
    this.#bytesMax = bytesMax
  }

  add({ reset, entries, hardState }: StoredBlock): void {
    const first = entries[0]?.index
    const last = (this.#entries.at(-1) ?? this.#outline.at(-1))?.index ?? 0
    if (reset || (first ?? 0) > last + 1) [this.#outline, this.#entries] = [[], []]
    if (first !== undefined) this.#entries.length = countBefore(this.#entries, first)
    for (const entry of entries) {
      this.#entries.push(entry)
      this.#bytes += ENTRY_BYTES + entry.data.length
    }
    if (this.#bytes > this.#bytesMax) this.#evict(hardState.commit)
  }

  /** The entries above `compacted`. */
  live(compacted: number): Pick<RecoveredLog, 'entries' | 'evicted'> {
    const evicted = this.#outline.at(-1)?.index ?? 0
    const all = [...this.#outline, ...this.#entries]
    const start = countBefore(all, compacted + 1)
    const [entries, before] = [all.slice(start), all[start - 1]]
    if (before !== undefined && (entries[0]?.index ?? 0) > compacted + 1) {
      entries.unshift({
        index: compacted + 1,
        term: before.term,
        type: 'EntryNormal',
        data: NO_DATA,
      })
    }
    return { entries, evicted }
  }

  /** No later block replaces a committed entry. */
  #evict(commit: number): void {
    const evicted = this.#entries.splice(0, countBefore(this.#entries, commit + 1))
    for (const entry of evicted) {
      const isChange = entry.type === 'EntryConfChange'
      if (!isChange && entry.term === this.#outline.at(-1)?.term && entry !== evicted.at(-1))
        continue
      // The data is a view, which would keep its whole block in memory.
      this.#outline.push({ ...entry, data: isChange ? new Uint8Array(entry.data) : NO_DATA })
    }
    if (evicted.length > 0) this.#bytes = 0
  }
}

function countBefore(entries: readonly Entry[], index: number): number {
  return bisect(0, entries.length, (at) => (entries[at] as Entry).index >= index)
}
