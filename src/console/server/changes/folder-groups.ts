/** Groups changed keys by folder, in one pass and with bounded memory. */

import type { Key } from '../../../base/key.ts'
import type { PastChange } from '../../../mvcc/store.ts'

/** A folder with more changed subfolders than this is one group, as for `/sessions/<id>/data`. */
const SUBFOLDERS_MAX = 20
/** Deeper folders belong to the group of their ancestor. */
const DEPTH_MAX = 12
/** A group names this many of its keys. */
const NAMED_KEYS = 5

/** The latest change of a key, and the number of its changes. */
export interface ChangedKey extends PastChange {
  readonly count: number
}

export class KeyGroup {
  readonly prefix: Key
  keyCount = 0
  changeCount = 0
  /** Newest first. Keys of one revision are in key order. */
  readonly newest: ChangedKey[] = []
  readonly #max: number

  constructor(prefix: Key, max = NAMED_KEYS) {
    this.prefix = prefix
    this.#max = max
  }

  get revision(): number {
    return this.newest[0]?.main ?? 0
  }

  add(changed: ChangedKey): void {
    this.keyCount++
    this.changeCount += changed.count
    this.#name(changed)
  }

  merge(other: KeyGroup): void {
    this.keyCount += other.keyCount
    this.changeCount += other.changeCount
    for (const changed of other.newest) this.#name(changed)
  }

  #name(changed: ChangedKey): void {
    if (changed.main <= (this.newest[this.#max - 1]?.main ?? 0)) return
    const at = this.newest.findIndex(({ main }) => main < changed.main)
    this.newest.splice(at === -1 ? this.newest.length : at, 0, changed)
    if (this.newest.length > this.#max) this.newest.pop()
  }
}

/** A folder that later keys may still belong to. */
interface OpenFolder {
  readonly own: KeyGroup
  /** All keys below it, in case it becomes one group. */
  readonly all: KeyGroup
  subfolders: number
  groups: KeyGroup[]
}

export class FolderGroups {
  readonly #limit: number
  /** The folders of the previous key, from the prefix down. */
  readonly #path: OpenFolder[] = []
  readonly #top: OpenFolder

  /** Keeps the `limit` newest groups and one more, and that many keys directly at `prefix`. */
  constructor(prefix: Key, limit: number) {
    this.#limit = limit
    this.#top = { ...openFolder(prefix), own: new KeyGroup(prefix, limit) }
  }

  /** Keys must come in order. */
  add(changed: ChangedKey): void {
    const { key } = changed
    while (!key.startsWith(this.#current.own.prefix)) this.#close()
    while (this.#path.length < DEPTH_MAX) {
      const slash = key.indexOf('/', this.#current.own.prefix.length)
      if (slash === -1) break
      this.#path.push(openFolder(key.slice(0, slash + 1) as Key))
    }
    this.#current.own.add(changed)
  }

  /** Returns the groups, newest first. */
  finish(): KeyGroup[] {
    while (this.#path.length > 0) this.#close()
    return this.#newest([this.#top.own, ...this.#top.groups])
  }

  get #current(): OpenFolder {
    return this.#path.at(-1) ?? this.#top
  }

  #close(): void {
    const { own, all, subfolders, groups } = this.#current
    this.#path.pop()
    const parent = this.#current
    all.merge(own)
    parent.all.merge(all)
    parent.subfolders++
    const isOneGroup = subfolders > SUBFOLDERS_MAX && own.prefix !== '/'
    parent.groups.push(...(isOneGroup ? [all] : [own, ...groups]))
    if (parent.groups.length > 4 * this.#limit) parent.groups = this.#newest(parent.groups)
  }

  #newest(groups: readonly KeyGroup[]): KeyGroup[] {
    return groups
      .filter(({ keyCount }) => keyCount > 0)
      .toSorted((a, b) => b.revision - a.revision)
      .slice(0, this.#limit + 1)
  }
}

function openFolder(prefix: Key): OpenFolder {
  return { own: new KeyGroup(prefix), all: new KeyGroup(prefix), subfolders: 0, groups: [] }
}
