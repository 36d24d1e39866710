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
  /** The window's first key, once it no longer includes the folder's first entries. */
  readonly start: Bytes | undefined
}

export type AskFolder = (request: FolderRequest) => Promise<FolderResponse>

export class KeyTree {
  readonly #ask: AskFolder
  readonly #folders = new Map<Bytes, Folder>()
  readonly #rows = signal<readonly TreeRow[] | undefined>(undefined)

  constructor(ask: AskFolder) {
    this.#ask = ask
  }

  /** In display order; undefined until loaded. */
  get rows(): ReadonlySignal<readonly TreeRow[] | undefined> {
    return this.#rows
  }

  /** Opens a folder. If its only entry is a folder, opens that too. */
  async open(folder: Bytes): Promise<void> {
    if (this.#folders.has(folder)) return
    const loaded = await this.#read(folder)
    this.#folders.set(folder, loaded)
    const { entries } = loaded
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
      start: entries.length > WINDOW ? entries.at(-WINDOW)?.key : known.start,
    })
    this.#show()
  }

  /** Moves the window back to the start of the folder. */
  async restart(folder: Bytes): Promise<void> {
    this.#folders.set(folder, await this.#read(folder))
    this.#show()
  }

  /** Reloads the window of each open folder, and closes those that are gone. */
  async refresh(): Promise<void> {
    if (this.#folders.size === 0) return
    for (const [folder, known] of [...this.#folders]) {
      const loaded = await this.#read(folder, known)
      // The user may have closed the folder or moved its window in the meantime.
      if (this.#folders.get(folder) !== known) continue
      if (loaded.entries.length === 0 && folder !== '') this.#folders.delete(folder)
      else this.#folders.set(folder, loaded)
    }
    this.#show()
  }

  /** Opens the folders above a key, and the key itself if it is a folder. */
  async reveal(key: Bytes): Promise<void> {
    // The key may be newer than the open folders' entries.
    if (!this.#rows.value?.some((row) => 'key' in row && row.key === key)) await this.refresh()
    await this.open(NO_BYTES)
    for (;;) {
      // The rows on display may lag behind the open folders.
      const next = this.#rowsOf(NO_BYTES, 0).find(
        (row) => row.type === 'folder' && !row.isOpen && key.startsWith(row.key),
      )
      if (next?.type !== 'folder') return
      await this.open(next.key)
    }
  }

  /** Reads the folder's first entries, or the window of `known`. */
  async #read(folder: Bytes, known?: Folder): Promise<Folder> {
    const limit = Math.max(STEP, known?.entries.length ?? 0)
    const after = toBase64(known?.start ?? NO_BYTES)
    const response = await this.#ask({ ...requestFor(folder), after, limit })
    return { entries: entriesOf(response), next: response.next, start: known?.start }
  }

  #show(): void {
    this.#rows.value = this.#rowsOf(NO_BYTES, 0)
  }

  #rowsOf(parent: Bytes, depth: number): TreeRow[] {
    const folder = this.#folders.get(parent)
    if (folder === undefined) return []
    const rows: TreeRow[] = folder.start !== undefined ? [{ type: 'start', parent, depth }] : []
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
