/** The two disks of a member in memory: for tests, the simulator, and servers inside of a program. */

import {
  MemoryLogDisk,
  openMemoryRaftLogStore,
  type DiskSchedule,
} from './memory-raft-log-store.ts'
import { MemoryStateDisk, openMemoryStateStore } from './memory-state-store.ts'
import type { RaftLogStore, RecoveredLog, StateStore } from '../ports.ts'

/** What a member has in place of a disk. */
export interface MemoryDisks {
  readonly log: MemoryLogDisk
  readonly state: MemoryStateDisk
}

export function newMemoryDisks(): MemoryDisks {
  return { log: new MemoryLogDisk(), state: new MemoryStateDisk() }
}

/** The stores, and what was on the disks. */
export interface OpenedMemoryDisks {
  readonly log: RaftLogStore
  readonly recoveredLog: RecoveredLog
  readonly state: StateStore
  readonly recoveredCheckpoint: Uint8Array | undefined
}

/** With a schedule, writes are done when it says so; `stateSchedule` is that of both when absent. */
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
