/**
 * The expanded part of the key tree. Each folder keeps only a window of its entries, so a folder
 * with a million keys costs no more than any other.
 */

import { signal, type ReadonlySignal } from '@preact/signals'
import type { FolderResponse, FolderRequest } from '../api-types.ts'
import { fromBase64, NO_BYTES, toBase64, type Bytes } from './bytes.ts'

/** Entries per request. */
const STEP = 200
/** The most entries kept per folder; the earliest are dropped first. */
const WINDOW = 1000

export type TreeRow =
  | {
      readonly type: 'folder'
      readonly key: Bytes
      readonly parent: Bytes
      readonly depth: number
      readonly count: number
      readonly isOpen: boolean
    }
  | {
      readonly type: 'key'
      readonly key: Bytes
      readonly parent: Bytes
      readonly depth: number
    }
  /** Placeholders for the entries of `parent` before and after its window. */
  | { readonly type: 'start' | 'more'; readonly parent: Bytes; readonly depth: number }

interface Entry {
  readonly key: Bytes
  readonly count: number | undefined
}

interface Folder {
  readonly entries: readonly Entry[]
  readonly next: string | null
  /** The window no longer includes the folder's first entries. */
  readonly isCut: boolean
}

export type AskFolder = (request: FolderRequest) => Promise<FolderResponse>

export class KeyTree {
  readonly #ask: AskFolder
  readonly #folders = new Map<Bytes, Folder>()
  readonly #rows = signal<readonly TreeRow[]>([])
  readonly #count = signal<number | undefined>(undefined)

  constructor(ask: AskFolder) {
    this.#ask = ask
  }

  /** In display order. */
  get rows(): ReadonlySignal<readonly TreeRow[]> {
    return this.#rows
  }

  /** The number of keys in the store; undefined until loaded. */
  get count(): ReadonlySignal<number | undefined> {
    return this.#count
  }

  /** Opens a folder. If its only entry is a folder, opens that too. */
  async open(folder: Bytes): Promise<void> {
    if (this.#folders.has(folder)) return
    const { entries } = await this.#load(folder)
    const [only] = entries
    if (entries.length === 1 && only?.count !== undefined) await this.open(only.key)
    this.#show()
  }

  close(folder: Bytes): void {
    for (const key of this.#folders.keys()) if (key.startsWith(folder)) this.#folders.delete(key)
    this.#show()
  }

  /** Loads the folder's next page of entries. */
  async more(folder: Bytes): Promise<void> {
    const known = this.#folders.get(folder)
    if (known === undefined || known.next === null) return
    const response = await this.#ask({ ...requestFor(folder), after: known.next })
    const entries = [...known.entries, ...entriesOf(response)]
    this.#folders.set(folder, {
      entries: entries.slice(-WINDOW),
      next: response.next,
      isCut: known.isCut || entries.length > WINDOW,
    })
    this.#show()
  }

  /** Moves the window back to the start of the folder. */
  async restart(folder: Bytes): Promise<void> {
    await this.#load(folder)
    this.#show()
  }

  /** Reloads the open folders that contain `key`, after it has changed. */
  async refresh(key: Bytes): Promise<void> {
    const above = [...this.#folders.keys()].filter((folder) => key.startsWith(folder))
    const responses = await Promise.all(
      above.map((folder) => this.#load(folder, this.#folders.get(folder)?.entries.length)),
    )
    above.forEach((folder, i) => {
      if (responses[i]?.entries.length === 0 && folder !== '') this.#folders.delete(folder)
    })
    this.#show()
  }

  /** Opens the folders above a key, and the key itself if it is a folder. */
  async reveal(key: Bytes): Promise<void> {
    await this.open(NO_BYTES)
    for (;;) {
      const next = this.#rows.value.find(
        (row) => row.type === 'folder' && !row.isOpen && key.startsWith(row.key),
      )
      if (next?.type !== 'folder') return
      await this.open(next.key)
    }
  }

  async #load(folder: Bytes, entryCount = 0): Promise<Folder> {
    const limit = Math.max(STEP, entryCount)
    const response = await this.#ask({ ...requestFor(folder), limit })
    const loaded = { entries: entriesOf(response), next: response.next, isCut: false }
    this.#folders.set(folder, loaded)
    if (folder === '') this.#count.value = response.count
    return loaded
  }

  #show(): void {
    this.#rows.value = this.#rowsOf(NO_BYTES, 0)
  }

  #rowsOf(parent: Bytes, depth: number): TreeRow[] {
    const folder = this.#folders.get(parent)
    if (folder === undefined) return []
    const rows: TreeRow[] = folder.isCut ? [{ type: 'start', parent, depth }] : []
    for (const { key, count } of folder.entries) {
      if (count === undefined) rows.push({ type: 'key', key, parent, depth })
      else {
        const isOpen = this.#folders.has(key)
        rows.push({ type: 'folder', key, parent, depth, count, isOpen })
        if (isOpen) rows.push(...this.#rowsOf(key, depth + 1))
      }
    }
    if (folder.next !== null) rows.push({ type: 'more', parent, depth })
    return rows
  }
}

function requestFor(folder: Bytes): FolderRequest {
  return { prefix: toBase64(folder), limit: STEP }
}

function entriesOf({ entries }: FolderResponse): Entry[] {
  return entries.map(({ key, count }) => ({ key: fromBase64(key), count }))
}
