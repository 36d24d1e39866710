/** Reads the keys of a range from a backup, without restoring it. */

import { rangeContains, type KeyRange } from '../base/key-range.ts'
import type { Key } from '../base/key.ts'
import { reasonOf } from '../base/reason.ts'
import { isRevisionMark, isTombstoneRecord, keyOf } from '../mvcc/kv.ts'
import type { AddHistory, EtcdState } from '../server/etcd-files/etcd-state.ts'
import { nextTurn } from '../server/turn.ts'
import { kindOfBackup, MISSING, withSnapshotAt } from './backup-location.ts'
import { openBackupStore, type StoreOptions } from './backup-store.ts'
import { choosePoint, type BackupTarget } from './chain/point-choice.ts'
import { readSnapshot, type PointSink } from './chain/point-reader.ts'

export interface BackupKeysOptions
  extends BackupTarget, StoreOptions, Pick<PointSink, 'onRead' | 'warn'> {}

export interface BackupKeys {
  readonly revision: number
  /** Encoded `mvccpb.KeyValue` messages, sorted by key. */
  readonly records: readonly Uint8Array[]
}

/**
 * `location` is a folder, an `s3://` URL or a snapshot file. Without a revision or a time, it reads
 * the newest state. Only the range is held in memory. Rejects with one sentence.
 */
export async function readBackupKeys(
  location: string,
  range: KeyRange,
  options: BackupKeysOptions = {},
): Promise<BackupKeys> {
  const live = new Map<Key, Uint8Array>()
  const add: AddHistory = (records) => {
    for (const { value } of records) {
      const key = isRevisionMark(value) ? undefined : keyOf(value)
      if (key === undefined || !rangeContains(range, key)) continue
      if (isTombstoneRecord(value)) live.delete(key)
      // A view would keep a megabyte of the file alive.
      else live.set(key, Buffer.from(value))
    }
    return nextTurn()
  }
  try {
    const { revision } = await readState(location, options, { ...options, add })
    const sorted = [...live].sort(([a], [b]) => (a < b ? -1 : 1))
    return { revision, records: sorted.map(([, record]) => record) }
  } catch (error) {
    throw new Error(`cannot read ${location}: ${reasonOf(error)}`, { cause: error })
  }
}

async function readState(
  location: string,
  options: BackupKeysOptions,
  sink: PointSink,
): Promise<EtcdState> {
  const kind = await kindOfBackup(location)
  if (kind === 'missing') throw new Error(MISSING)
  if (kind === 'folder') {
    return (await choosePoint(await openBackupStore(location, options), options)).read(sink)
  }
  const { revision, timeMs } = options
  if (timeMs !== undefined) throw new Error('a snapshot file has no times; use --rev, or a folder')
  const state = await withSnapshotAt(location, options, (path) =>
    readSnapshot(path, sink, revision),
  )
  if (typeof state === 'string') throw new Error(`it ${state}`)
  if (revision !== undefined && revision > state.revision) {
    throw new Error(`it ends at revision ${state.revision}`)
  }
  if (state.revision < state.compactedRevision) {
    throw new Error(`its history before revision ${state.compactedRevision} is compacted`)
  }
  return state
}
