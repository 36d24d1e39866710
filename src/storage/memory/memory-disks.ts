/** A member's log and state disks in memory, for tests and embedded servers. */

import {
  MemoryLogDisk,
  openMemoryRaftLogStore,
  type DiskSchedule,
} from './memory-raft-log-store.ts'
import { MemoryStateDisk, openMemoryStateStore } from './memory-state-store.ts'
import type { RaftLogStore, RecoveredLog, StateStore } from '../ports.ts'

export interface MemoryDisks {
  readonly log: MemoryLogDisk
  readonly state: MemoryStateDisk
}

export function newMemoryDisks(): MemoryDisks {
  return { log: new MemoryLogDisk(), state: new MemoryStateDisk() }
}

/** The opened stores and the data they recovered. */
export interface OpenedMemoryDisks {
  readonly log: RaftLogStore
  readonly recoveredLog: RecoveredLog
  readonly state: StateStore
  readonly recoveredCheckpoint: Uint8Array | undefined
}

/** `schedule` decides when writes complete. `stateSchedule` overrides it for the state store. */
export function openMemoryDisks(
  disks: MemoryDisks,
  schedule?: DiskSchedule,
  stateSchedule = schedule,
): OpenedMemoryDisks {
  const log = openMemoryRaftLogStore(disks.log, schedule)
  const state = openMemoryStateStore(disks.state, stateSchedule)
  return {
    log: log.store,
    recoveredLog: log.recovered,
    state: state.store,
    recoveredCheckpoint: state.checkpoint,
  }
}
