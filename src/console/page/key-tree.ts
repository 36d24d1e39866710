/**
 * The tree of keys as far as it was opened. Each folder has a window on its entries, so that one with
 * a million of them costs no more than another.
 */

import { signal, type ReadonlySignal } from '@preact/signals'
import type { FolderAnswer, FolderQuestion } from '../answers.ts'
import { fromBase64, NO_BYTES, toBase64, type Bytes } from './bytes.ts'

/** Entries that are asked for at a time. */
const STEP = 200
/** Entries of a folder that are kept; what came first goes first. */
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
  /** Stand for what the folder `parent` has before and behind its window. */
  | { readonly type: 'start' | 'more'; readonly parent: Bytes; readonly depth: number }

interface Entry {
  readonly key: Bytes
  readonly count: number | undefined
}

interface Folder {
  readonly entries: readonly Entry[]
  readonly next: string | null
  /** The window has left the beginning. */
  readonly isCut: boolean
}

export type AskFolder = (question: FolderQuestion) => Promise<FolderAnswer>

export class KeyTree {
  readonly #ask: AskFolder
  readonly #folders = new Map<Bytes, Folder>()
  readonly #rows = signal<readonly TreeRow[]>([])
  readonly #count = signal<number | undefined>(undefined)

  constructor(ask: AskFolder) {
    this.#ask = ask
  }

  /** From top to bottom. */
  get rows(): ReadonlySignal<readonly TreeRow[]> {
    return this.#rows
  }

  /** Keys in the whole store; undefined until they are known. */
  get count(): ReadonlySignal<number | undefined> {
    return this.#count
  }

  /** Opens a folder, and what is alone in it. */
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

  /** Goes on behind the last entry of a folder. */
  async more(folder: Bytes): Promise<void> {
    const known = this.#folders.get(folder)
    if (known === undefined || known.next === null) return
    const answer = await this.#ask({ ...questionFor(folder), after: known.next })
    const entries = [...known.entries, ...entriesOf(answer)]
    this.#folders.set(folder, {
      entries: entries.slice(-WINDOW),
      next: answer.next,
      isCut: known.isCut || entries.length > WINDOW,
    })
    this.#show()
  }

  /** Shows the beginning of a folder again. */
  async restart(folder: Bytes): Promise<void> {
    await this.#load(folder)
    this.#show()
  }

  /** After a change of `key`: asks again for the folders that it is in. */
  async refresh(key: Bytes): Promise<void> {
    const above = [...this.#folders.keys()].filter((folder) => key.startsWith(folder))
    const answers = await Promise.all(
      above.map((folder) => this.#load(folder, this.#folders.get(folder)?.entries.length)),
    )
    above.forEach((folder, i) => {
      if (answers[i]?.entries.length === 0 && folder !== '') this.#folders.delete(folder)
    })
    this.#show()
  }

  /** Opens the folders that lead to a key, and a folder itself. */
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
    const answer = await this.#ask({ ...questionFor(folder), limit })
    const loaded = { entries: entriesOf(answer), next: answer.next, isCut: false }
    this.#folders.set(folder, loaded)
    if (folder === '') this.#count.value = answer.count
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

function questionFor(folder: Bytes): FolderQuestion {
  return { prefix: toBase64(folder), limit: STEP }
}

function entriesOf({ entries }: FolderAnswer): Entry[] {
  return entries.map(({ key, count }) => ({ key: fromBase64(key), count }))
}
