/** Remembers a writer's newest log files, so that merging and checking them downloads nothing. */

import type { BackupStore, SmallFiles } from '../backup-store.ts'
import { FILE_BYTES } from './log-writer.ts'

/** Keeps as many bytes as one merged file has. */
export function withRecentFiles(store: BackupStore): SmallFiles {
  const recent = new Map<string, Buffer>()
  let bytes = 0
  const forget = (name: string): void => {
    bytes -= recent.get(name)?.length ?? 0
    recent.delete(name)
  }
  return {
    list: (prefix) => store.list(prefix),
    locationOf: (name) => store.locationOf(name),
    read: async (name) => recent.get(name) ?? store.read(name),
    async write(name, contents) {
      await store.write(name, contents)
      forget(name)
      // A small Buffer is copied, because it keeps its whole pool alive.
      const isPooled = contents.length < contents.buffer.byteLength
      recent.set(name, Buffer.from((isPooled ? new Uint8Array(contents) : contents).buffer))
      bytes += contents.length
      for (const oldest of recent.keys()) if (bytes > FILE_BYTES) forget(oldest)
    },
    remove(name) {
      forget(name)
      return store.remove(name)
    },
  }
}
