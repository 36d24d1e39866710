/**
 * Works out the records that releases up to 0.3.0 did not write. Their files have no order but the
 * times in their names, so every step back in revisions counts as a rollback, and a restore asks.
 * The next writer stores the results, which fixes them.
 */

import { checkSnapshot } from '../../server/etcd-files/snapshot-check.ts'
import { isNotFound } from '../../storage/failure.ts'
import type { BackupStore, StoredFile } from '../backup-store.ts'
import {
  plainName,
  type HistoryRecord,
  type PlainName,
  type PlainPosition,
} from './history-names.ts'
import { hasKnownRevision, type SavedChain } from './spans.ts'

export interface PlainFile extends StoredFile, PlainName {}

/** The chain of a cluster's first plain snapshots without positions. */
export const FIRST_CHAIN_ID = '00000000'
/** Reading stops after this many bytes. Empty snapshots are small, so it gets past those. */
const READ_BYTES = 64 * 1024 * 1024
/** The revisions by file name. A writer reads the catalog every minute, and each file only once. */
const READ = new WeakMap<BackupStore, Map<string, number | undefined>>()

/** Returns a position for each plain snapshot that has none, and reads the newest ones for it. */
export async function inferPositions(
  store: BackupStore,
  files: readonly PlainFile[],
  recorded: readonly PlainPosition[],
): Promise<PlainPosition[]> {
  const known = new Map(recorded.map((position) => [plainName(position), position]))
  const inferred: PlainPosition[] = []
  for (const clusterId of new Set(files.map((file) => file.clusterId))) {
    const own = files.filter((file) => file.clusterId === clusterId)
    own.sort((a, b) => a.timeMs - b.timeMs)
    const revisions = new Map<PlainFile, number | undefined>()
    let bytes = 0
    for (const file of own.toReversed()) {
      if (known.has(plainName(file)) || bytes > READ_BYTES) break
      revisions.set(file, await revisionOf(store, file.name))
      bytes += file.bytes
    }
    inferred.push(...positionsOf(own, known, revisions))
  }
  return inferred
}

/** Takes one cluster's files by time. Each continues the chain of the one before, unless it went back. */
function positionsOf(
  files: readonly PlainFile[],
  known: ReadonlyMap<string, PlainPosition>,
  revisions: ReadonlyMap<PlainFile, number | undefined>,
): PlainPosition[] {
  const inferred: PlainPosition[] = []
  let chainId = FIRST_CHAIN_ID
  let reached: number | undefined
  for (const file of files) {
    const { clusterId, timeMs } = file
    const recorded = known.get(plainName(file))
    if (recorded !== undefined) {
      chainId = recorded.chainId
      reached = recorded.revision
      continue
    }
    // A damaged file keeps its place, so that a restore names it instead of skipping it.
    const revision = revisions.has(file) ? (revisions.get(file) ?? reached) : undefined
    if (revision !== undefined && reached !== undefined && revision < reached) {
      // Every reader must arrive at the same id.
      chainId = (timeMs / 1000).toString(16).slice(-8).padStart(8, '0')
    }
    inferred.push({ clusterId, timeMs, chainId, revision, checksum: undefined })
    reached = revision ?? reached
  }
  return inferred
}

/** Returns undefined for a file that is damaged or gone. Rejects if the store fails. */
export async function revisionOf(store: BackupStore, name: string): Promise<number | undefined> {
  const known = READ.get(store) ?? new Map<string, number | undefined>()
  READ.set(store, known)
  const read = (path: string) =>
    checkSnapshot(path).then(
      ({ revision }) => revision,
      () => undefined,
    )
  try {
    if (!known.has(name)) known.set(name, await store.withFile(name, read))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
  return known.get(name)
}

/** Returns a record for each chain that has none. `recorded` is sorted by number. */
export function inferRecords(
  chains: readonly SavedChain[],
  recorded: readonly HistoryRecord[],
): HistoryRecord[] {
  const records = [...recorded]
  const chainOf = ({ clusterId, chainId }: HistoryRecord): SavedChain | undefined =>
    chains.find((chain) => chain.chainId === chainId && chain.clusterId === clusterId)
  const known = new Set(recorded.map(chainOf))
  const unknown = chains.filter((chain) => !known.has(chain))
  for (const chain of unknown.sort((a, b) => a.newest.to.timeMs - b.newest.to.timeMs)) {
    const { clusterId, chainId } = chain
    const number = (records.at(-1)?.number ?? 0) + 1
    const own = records.filter((record) => record.clusterId === clusterId)
    const before = own.flatMap((record) => chainOf(record) ?? []).at(-1)
    if (before === undefined) {
      records.push({ clusterId, chainId, number, reason: 'first', parent: undefined })
      continue
    }
    // Plain and continuous backups may have run side by side, so only their ends compare.
    const start = isPlain(chain) === isPlain(before) ? firstRevision(chain) : lastRevision(chain)
    const reached = before.newest.to.revision
    const reason = start !== undefined && start < reached ? 'rolled-back' : 'unrecorded'
    const revision = Math.min(start ?? 0, reached)
    const parent = { clusterId, chainId: before.chainId, revision, bump: 0 }
    records.push({ clusterId, chainId, number, reason, parent })
  }
  return records.slice(recorded.length)
}

function isPlain({ newest }: SavedChain): boolean {
  return newest.kind === 'plain'
}

function firstRevision({ spans }: SavedChain): number | undefined {
  return spans.find(hasKnownRevision)?.from.revision
}

function lastRevision({ newest, end }: SavedChain): number | undefined {
  return hasKnownRevision(newest) ? end.revision : undefined
}
