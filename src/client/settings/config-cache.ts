/** The file in which `watchConfig` keeps its last good state. */

import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { reasonOf } from '../../base/reason.ts'
import { writeDurably } from '../../durable/durable-file.ts'
import type { FileEntry } from '../../transfer/file-keys.ts'
import type { FolderState } from './config-layers.ts'

/** The first layer has a field of its own, so that 0.4.0 can share the file of a single folder. */
interface CacheContents {
  readonly folder: string
  readonly revision: number
  readonly entries: readonly FileEntry[]
  readonly overrides?: FolderState['layers']
  readonly refused?: FolderState['refused']
}

/** Several processes may share the file, so each replaces it whole. The values may be secrets. */
export async function writeCache(path: string, folder: string, state: FolderState): Promise<void> {
  const [entries = [], ...overrides] = state.layers
  const { revision, refused } = state
  const contents: CacheContents = { folder, revision, entries, overrides, refused }
  await writeDurably(path, JSON.stringify(contents), `${path}.${randomUUID()}`)
}

export async function readCache(path: string, folder: string): Promise<FolderState | undefined> {
  try {
    const cached = JSON.parse(await readFile(path, 'utf8')) as CacheContents
    if (cached.folder !== folder) throw new Error(`it is for the folder ${cached.folder}`)
    const { revision, entries, overrides, refused } = cached
    return { revision, layers: [entries, ...(overrides ?? [])], refused }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new Error(`the cache file ${path} is ignored: ${reasonOf(error)}`, { cause: error })
  }
}
