/** The part of LevelDB's API that the stores use, on top of a Map. */

import { keyFromBytes } from '../../base/key.ts'
import type { LevelDatabase } from '../leveldb/level.ts'

/** Keys are latin1 strings, which sort like their bytes. */
export type Records = Map<string, Buffer>

export interface Write {
  readonly key: string
  /** Undefined deletes the key. */
  readonly value: Buffer | undefined
}

export interface MemoryDatabase {
  /** The records that a read sees. */
  readonly live: Records
  /** The number of the current log file. A checkpoint verifies that a compaction advances it. */
  readonly logNumber: number
}

/** Decides when, and whether, the changes to an open database take effect. */
export interface LevelWriter {
  write(writes: readonly Write[], isSync: boolean): Promise<void>
  compact(): Promise<void>
  onClose?(): void
}

interface Range {
  readonly gte: Uint8Array
  readonly lt?: Uint8Array
  readonly snapshot?: { readonly records: Records }
}

export function applyWrites(records: Records, writes: readonly Write[]): void {
  for (const { key, value } of writes) {
    if (value === undefined) records.delete(key)
    else records.set(key, value)
  }
}

export function openMemoryLevel(database: MemoryDatabase, writer: LevelWriter): LevelDatabase {
  let isOpen = true
  const checkOpen = (): void => {
    if (!isOpen) throw new Error('Database is not open')
  }
  const live = (): Records => {
    checkOpen()
    return database.live
  }
  const write = (writes: readonly Write[], isSync = false): Promise<void> =>
    isOpen ? writer.write(writes, isSync) : Promise.reject(new Error('Database is not open'))
  const level = {
    getSync: (key: Uint8Array) => live().get(keyFromBytes(key)),
    get: async (key: Uint8Array) => live().get(keyFromBytes(key)),
    getMany: async (keys: readonly Uint8Array[]) =>
      keys.map((key) => live().get(keyFromBytes(key))),
    put: (key: Uint8Array, value: Uint8Array, { sync = false } = {}) =>
      write([writeOf(key, value)], sync),
    del: (key: Uint8Array) => write([writeOf(key)]),
    batch: () => {
      const writes: Write[] = []
      return {
        put: (key: Uint8Array, value: Uint8Array) => void writes.push(writeOf(key, value)),
        del: (key: Uint8Array) => void writes.push(writeOf(key)),
        write: () => write(writes),
        close: async () => undefined,
      }
    },
    snapshot: () => ({ records: new Map(live()), close: async () => undefined }),
    iterator: (range: Range) => iterate(range.snapshot?.records ?? live(), range, checkOpen),
    compactRange: () => {
      checkOpen()
      return writer.compact()
    },
    close: async () => {
      isOpen = false
      writer.onClose?.()
    },
  }
  return level as unknown as LevelDatabase
}

/** Copies the value, because callers reuse their buffers. */
function writeOf(key: Uint8Array, value?: Uint8Array): Write {
  return { key: keyFromBytes(key), value: value && Buffer.from(value) }
}

function iterate(records: Records, { gte, lt }: Range, checkOpen: () => void): object {
  const start = keyFromBytes(gte)
  const end = lt && keyFromBytes(lt)
  const rows = [...records].filter(([key]) => key >= start && (end === undefined || key < end))
  rows.sort(([a], [b]) => (a < b ? -1 : 1))
  let at = 0
  let isClosed = false
  return {
    nextv: async (count: number) => {
      checkOpen()
      if (isClosed) throw new Error('Iterator is not open')
      const next = rows.slice(at, (at += count))
      return next.map(([key, value]) => [Buffer.from(key, 'latin1'), value])
    },
    close: async () => void (isClosed = true),
  }
}
