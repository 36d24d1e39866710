/** An in-memory disk for the real stores. Embedded servers and tests run on it. */

import type { Files } from '../files.ts'
import type { LevelDatabase } from '../leveldb/level.ts'
import { applyWrites, openMemoryLevel, type Records, type Write } from './memory-level.ts'
import { MemoryTree, type TreeChange } from './memory-tree.ts'

/** Small, because compacting the Raft log frees memory only in whole segments. */
const LOG_SEGMENT_BYTES = 256 * 1024
/** Small, because dead records take memory here, and deleting them rewrites nothing. */
const REVISION_RANGE_BYTES = 256 * 1024

export type FileChange =
  | { readonly type: TreeChange | 'compact'; readonly path: string }
  | {
      readonly type: 'write'
      readonly path: string
      readonly writes: readonly Write[]
      readonly isSync: boolean
    }

/** Calls `finish` when the change is to take effect, or with an error to make it fail. */
export type Schedule = (change: FileChange, finish: (error?: Error) => void) => void

interface Database {
  readonly live: Records
  logNumber: number
}

export class MemoryFiles {
  #tree = new MemoryTree<Database>()

  get tree(): MemoryTree<Database> {
    return this.#tree
  }

  /** Returns the disk as one process sees it, until `kill` is called. */
  open(schedule: Schedule = (_change, finish) => queueMicrotask(finish)): Files {
    const tree = this.#tree
    const step = async (change: FileChange, effect: () => void): Promise<void> => {
      await new Promise<void>((resolve, reject) =>
        schedule(change, (error) => {
          if (tree !== this.#tree) return
          if (error !== undefined) return reject(error)
          effect()
          resolve()
        }),
      )
    }
    const openAt = (path: string): LevelDatabase => {
      const database = tree.databases.get(path) ?? { live: new Map(), logNumber: 1 }
      tree.databases.set(path, database)
      return openMemoryLevel(database, {
        write: (writes, isSync) =>
          step({ type: 'write', path, writes, isSync }, () => applyWrites(database.live, writes)),
        compact: () => step({ type: 'compact', path }, () => database.logNumber++),
      })
    }
    return {
      ...tree.operations((type, path, effect) => step({ type, path }, effect)),
      logSegmentBytes: LOG_SEGMENT_BYTES,
      revisionRangeBytes: REVISION_RANGE_BYTES,
      openLevel: async (path) => ({ ok: true, db: openAt(path) }),
      openAppender: async (path, sync) => {
        const db = openAt(path)
        return {
          put: async (_sequence, key, value, { mark } = {}) => {
            await db.put(key, value, { sync })
            await mark?.file.rewrite(mark.bytes)
          },
          close: () => db.close(),
        }
      },
    }
  }

  /**
   * Acts like SIGKILL on the stores that are open: completed writes stay, and no other write ever
   * resolves. The stores keep the old tree, so their remaining reads never see a successor's data.
   */
  kill(): void {
    const { databases, files } = this.#tree
    this.#tree = new MemoryTree()
    for (const [path, { live, logNumber }] of databases) {
      this.#tree.databases.set(path, { live: new Map(live), logNumber })
    }
    for (const [path, content] of files) this.#tree.files.set(path, content)
  }
}
