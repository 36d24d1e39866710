/** Hashes a store that keeps changing: it finishes the sweeps first, and pins the history. */

import type { Backend } from '../base/ports.ts'
import { emptyHash, hashEverything, hashHistory } from './hash.ts'
import type { Pin } from './pins.ts'
import type { HistoryHash, RecentHashes } from './recent-hashes.ts'
import type { RevisionCheck } from './revision.ts'
import { SWEEP_BATCH } from './sweep-queue.ts'
import type { TreeIndex } from './tree-index.ts'

export type HashResult =
  | ({ readonly ok: true } & HistoryHash)
  | { readonly ok: false; readonly error: 'compacted' | 'future' }

interface HashedStore {
  readonly index: TreeIndex
  readonly compactedRevision: number
  readonly hasPendingSweeps: boolean
  checkRevision(revision: number): RevisionCheck
  pin(revision: number): Pin
  writeSweeps(max: number): void
}

export async function hashStore(
  store: HashedStore,
  backend: Backend,
  recent: RecentHashes,
  revision: number,
  onSlice: () => Promise<void>,
): Promise<HashResult> {
  const compactRevision = store.compactedRevision
  if (revision < 0) return { ok: true, hash: emptyHash(), compactRevision, hashRevision: revision }
  const kept = recent.atCompaction
  if (kept?.hashRevision === revision) return { ok: true, ...kept }
  const checked = store.checkRevision(revision)
  if (!checked.ok) return checked
  const bounds = { revision: checked.revision, compactedRevision: compactRevision }
  const pin = store.pin(compactRevision)
  try {
    await finishSweeps(store, onSlice)
    const hash = await hashHistory(backend, store.index, bounds, onSlice)
    const result = { hash, compactRevision, hashRevision: checked.revision }
    if (compactRevision === store.compactedRevision) recent.add(result)
    return { ok: true, ...result }
  } finally {
    pin.release()
  }
}

export async function hashAllRecords(
  store: HashedStore,
  backend: Backend,
  onSlice: () => Promise<void>,
): Promise<number> {
  await finishSweeps(store, onSlice)
  return hashEverything(backend, onSlice)
}

async function finishSweeps(store: HashedStore, onSlice: () => Promise<void>): Promise<void> {
  while (store.hasPendingSweeps) {
    store.writeSweeps(SWEEP_BATCH)
    await onSlice()
  }
}
