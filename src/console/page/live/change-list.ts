/**
 * The changes that Live keeps: the latest ones, and beyond those the latest that match the filter,
 * so that a busy key cannot push them out. A mark stands wherever changes are missing.
 */

import { shown, toText, type Bytes } from '../bytes.ts'
import type { KeyEvent } from '../key-value.ts'
import type { Gap } from '../watch-position.ts'

/** These limits apply to the latest changes, and again to the matching ones. */
export const KEPT_CHANGES = 1000
const KEPT_BYTES = 16 * 1024 * 1024

export interface Change {
  readonly type: 'change'
  readonly id: number
  readonly key: Bytes
  readonly value: Bytes
  readonly isDeletion: boolean
  readonly revision: number
}

export interface Mark {
  readonly type: Gap | 'dropped'
  readonly id: number
  /** None of the missing changes matches this filter. Absent if that is not known. */
  readonly without?: string | undefined
}

export type Entry = Change | Mark

export class ChangeList {
  /** Oldest first. */
  #entries: Entry[] = []
  #lastId = 0
  #filter = ''
  #matches = new WeakMap<Change, boolean>()
  /** The changes and bytes that were added since the last trim. */
  #added = new Budget()

  /** Newest first. */
  get entries(): readonly Entry[] {
    this.#trim()
    return this.#entries.toReversed()
  }

  setFilter(text: string): void {
    if (text.toLowerCase() === this.#filter) return
    this.#filter = text.toLowerCase()
    this.#matches = new WeakMap()
  }

  add({ now: { key, value, modRevision: revision }, isDeletion }: KeyEvent): void {
    const change: Change = { type: 'change', id: ++this.#lastId, key, value, isDeletion, revision }
    this.#entries.push(change)
    if (!this.#added.take(change)) this.#trim()
  }

  addGap(type: Gap): void {
    if (this.#entries.at(-1)?.type !== type) this.#entries.push({ type, id: ++this.#lastId })
  }

  /** Whether a change matches the filter, or a mark may stand for one that does. */
  isWanted(entry: Entry): boolean {
    if (entry.type !== 'change') {
      return entry.without === undefined || !this.#filter.includes(entry.without)
    }
    if (this.#filter === '') return true
    const isMatch = this.#matches.get(entry) ?? searchText(entry).includes(this.#filter)
    this.#matches.set(entry, isMatch)
    return isMatch
  }

  #trim(): void {
    const [latest, matching] = [new Budget(), new Budget()]
    const kept: Entry[] = []
    for (const entry of this.#entries.toReversed()) {
      const isWanted = this.isWanted(entry)
      const isLatest = latest.take(entry)
      const isMatch = isWanted && matching.take(entry)
      if (entry.type !== 'dropped' && (isLatest || isMatch)) {
        kept.push(entry)
        continue
      }
      // Dropped neighbors share one mark.
      const newer = kept.at(-1)?.type === 'dropped' ? kept.pop() : undefined
      const isClean = !isWanted && (newer === undefined || !this.isWanted(newer))
      const mark = { type: 'dropped', without: isClean ? this.#filter : undefined } as const
      const isAlone = entry.type === 'dropped' && newer === undefined
      kept.push(isAlone ? entry : { ...mark, id: newer?.id ?? entry.id })
    }
    this.#entries = kept.reverse()
    this.#added = new Budget()
  }
}

/** A binary value is searched too, because protobuf contains its strings as they are. */
function searchText({ key, value }: Change): string {
  return `${shown(key)}\n${toText(value) ?? value}`.toLowerCase()
}

class Budget {
  #count = 0
  #bytes = 0

  /** Counts an entry, and returns whether it still fits. */
  take(entry: Entry): boolean {
    if (entry.type !== 'dropped') this.#count++
    if (entry.type === 'change') this.#bytes += entry.key.length + entry.value.length
    return this.#count <= KEPT_CHANGES && this.#bytes <= KEPT_BYTES
  }
}
