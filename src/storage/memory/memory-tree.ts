/** An in-memory directory tree of databases and plain files. The simulator's disks use it too. */

import { basename, dirname, sep } from 'node:path'

import { keyFromBytes } from '../../base/key.ts'
import type { Files } from '../files.ts'
import type { MemoryDatabase } from './memory-level.ts'

export type TreeChange = 'move' | 'remove' | 'write-file'

/** Runs `effect` when the disk completes a change to `path`, and then resolves. */
export type TreeWriter = (change: TreeChange, path: string, effect: () => void) => Promise<void>

export class MemoryTree<Database extends MemoryDatabase> {
  /** By directory. */
  readonly databases = new Map<string, Database>()
  readonly files = new Map<string, Buffer>()

  /** Returns the databases in and below a directory. */
  below(directory: string): [path: string, database: Database][] {
    return entriesBelow(this.databases, directory)
  }

  remove(path: string): void {
    for (const map of [this.databases, this.files]) {
      for (const [removed] of entriesBelow<unknown>(map, path)) map.delete(removed)
    }
  }

  /** Returns the operations that do not depend on how databases are written. */
  operations(
    write: TreeWriter,
  ): Omit<Files, 'openLevel' | 'openAppender' | 'logSegmentBytes' | 'revisionRangeBytes'> {
    const { databases, files } = this
    return {
      readValues: async (directory, { firstKey, lastKey }) => {
        const [first, last] = [keyFromBytes(firstKey), keyFromBytes(lastKey)]
        const records = [...(databases.get(directory)?.live ?? [])]
        return records.filter(([key]) => key >= first && key <= last).map(([, value]) => value)
      },
      findDamage: async () => undefined,
      extendLogFile: async () => undefined,
      syncTree: async () => undefined,
      directoryBytes: async (directory) => {
        let bytes = 0
        for (const [key, value] of databases.get(directory)?.live ?? []) {
          bytes += key.length + value.length
        }
        return bytes
      },
      names: async (directory) => {
        const inner = [...databases.keys(), ...files.keys()].filter(
          (path) => dirname(path) === directory,
        )
        const names = inner.map((path) => basename(path))
        const own = databases.get(directory)
        if (own !== undefined) names.push(`${String(own.logNumber).padStart(6, '0')}.log`)
        return names
      },
      move: (from, to) =>
        write('move', to, () => {
          if (this.below(from).length === 0) throw new Error(`ENOENT: ${from}`)
          moveEntries(databases, from, to)
          moveEntries(files, from, to)
        }),
      remove: async (path) => {
        const exists = files.has(path) || this.below(path).length > 0
        if (exists) await write('remove', path, () => this.remove(path))
      },
      read: async (path) => files.get(path),
      openOverwritable: async (path) => ({
        rewrite: async (bytes) => void files.set(path, Buffer.from(bytes)),
        close: async () => undefined,
      }),
      writeAtomically: async (path, pieces) => {
        const content: Uint8Array[] = []
        for await (const piece of pieces) content.push(Uint8Array.from(piece))
        await write('write-file', path, () => files.set(path, Buffer.concat(content)))
      },
      async *readPieces(path) {
        const content = files.get(path)
        if (content !== undefined) yield content
      },
    }
  }
}

function entriesBelow<Value>(map: Map<string, Value>, directory: string): [string, Value][] {
  return [...map].filter(([path]) => path === directory || path.startsWith(directory + sep))
}

function moveEntries<Value>(map: Map<string, Value>, from: string, to: string): void {
  for (const [path, value] of entriesBelow(map, from)) {
    map.delete(path)
    map.set(to + path.slice(from.length), value)
  }
}
