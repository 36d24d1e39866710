/** The file in which a follower keeps its last good state. */

import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { reasonOf } from '../../base/reason.ts'
import { writeDurably } from '../../durable/durable-file.ts'
import type { FileEntry } from '../../transfer/file-keys.ts'
import type { FolderState } from './config-layers.ts'

/**
 * Says whose settings a cache holds. The cluster's ID cannot: it is unknown during an outage, and
 * all lone servers with default settings share one.
 */
export interface CacheOrigin {
  readonly folder: string
  readonly endpoints: readonly string[]
}

interface CacheContents {
  readonly folder: string
  /** Absent in a file that 0.11.0 or an earlier release wrote. */
  readonly endpoints?: readonly string[]
  readonly revision: number
  readonly entries: readonly FileEntry[]
  readonly overrides?: FolderState['layers']
  readonly refused?: FolderState['refused']
}

/** Several processes may share the file, so each replaces it whole. The values may be secrets. */
export async function writeCache(
  path: string,
  origin: CacheOrigin,
  state: FolderState,
): Promise<void> {
  const [entries = [], ...overrides] = state.layers
  const { revision, refused } = state
  const contents: CacheContents = { ...origin, revision, entries, overrides, refused }
  await writeDurably(path, JSON.stringify(contents), `${path}.${randomUUID()}`)
}

export async function readCache(
  path: string,
  origin: CacheOrigin,
): Promise<FolderState | undefined> {
  try {
    const cached = JSON.parse(await readFile(path, 'utf8')) as CacheContents
    checkOrigin(cached, origin)
    const { revision, entries, overrides, refused } = cached
    return { revision, layers: [entries, ...(overrides ?? [])], refused }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new Error(`the cache file ${path} is ignored: ${reasonOf(error)}`, { cause: error })
  }
}

/** One shared endpoint is enough, because members come and go. */
function checkOrigin({ folder, endpoints }: CacheContents, origin: CacheOrigin): void {
  if (folder !== origin.folder) throw new Error(`it is for the folder ${folder}`)
  const own = origin.endpoints.map(addressOf)
  if (endpoints?.some((endpoint) => own.includes(addressOf(endpoint))) === false) {
    throw new Error(`it is for the cluster at ${endpoints.join(',')}`)
  }
}

function addressOf(endpoint: string): string {
  return endpoint
    .toLowerCase()
    .replace(/^\w+:\/\/|\/$/g, '')
    .replace(/^localhost:/, '127.0.0.1:')
}
