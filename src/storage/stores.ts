/** Opens a member's Raft log and state store together. */

import { type StorageFailure, unwritable } from './failure.ts'
import { openRaftLogStore } from './log/raft-log-store.ts'
import type { RaftLogStore, RecoveredLog, StateStore, StorageOptions } from './ports.ts'
import { openStateStore } from './state/state-store.ts'

export interface Stores {
  readonly log: RaftLogStore
  readonly recoveredLog: RecoveredLog
  readonly state: StateStore
  readonly recoveredCheckpoint: Uint8Array | undefined
}

export interface StorePaths {
  readonly log: string
  readonly state: string
  /** Runs once this process has both stores to itself, before anything is appended. */
  readonly onLocked?: () => Promise<void>
}

/** Leaves nothing open if it fails. The log comes first, because its lock protects both. */
export async function openStores(
  paths: StorePaths,
  options: StorageOptions,
): Promise<{ readonly ok: true; readonly storage: Stores } | StorageFailure> {
  const log = await openRaftLogStore(paths.log, options)
  if (!log.ok) return log
  const state = await openStateStore(paths.state, options)
  if (!state.ok) {
    await log.store.close()
    return state
  }
  try {
    await paths.onLocked?.()
  } catch (error) {
    await state.store.close()
    await log.store.close()
    return unwritable(paths.log, error)
  }
  const storage = {
    log: log.store,
    recoveredLog: log.recovered,
    state: state.store,
    recoveredCheckpoint: state.checkpoint,
  }
  return { ok: true, storage }
}
