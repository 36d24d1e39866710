/** Lists the limits that history counts against, for the compaction by space. */

import { prefixRange, type KeyRange } from '../base/key-range.ts'
import type { Clock } from '../base/ports.ts'
import { measureLive, type LiveSize } from '../mvcc/live-size.ts'
import type { Store } from '../mvcc/store.ts'
import { StatusError } from '../rpc/status.ts'
import type { StateStore } from '../storage/ports.ts'
import { SERVER } from './caller.ts'
import type { KeyMemory } from '../memory/key-memory.ts'
import type { SlicedReads } from './reads/sliced-reads.ts'
import type { QuotaTable } from './services/usage/quota-table.ts'
import type { SpaceLimit, SpacePorts } from './upkeep/space-schedule.ts'

interface Parts {
  readonly store: Store
  readonly state: Pick<StateStore, 'bytesInUse'>
  readonly reads: SlicedReads
  readonly quotas: QuotaTable
  readonly keyMemory: KeyMemory
  readonly clock: Clock
  readonly quotaBackendBytes: number
}

const ALL: KeyRange = { type: 'all' }

export function spacePorts(parts: Parts): SpacePorts {
  const { store, reads, clock } = parts
  const measure = (range: KeyRange): Promise<LiveSize | undefined> =>
    reads
      .run(SERVER, (yieldTurn) => measureLive(store, range, yieldTurn))
      .catch((error: unknown) => {
        if (error instanceof StatusError) return undefined
        throw error
      })
  return { store, clock, measure, limits: () => limitsOf(parts) }
}

function limitsOf({ state, quotas, keyMemory, quotaBackendBytes }: Parts): SpaceLimit[] {
  const liveBytes = ({ recordBytes }: LiveSize): number => recordBytes
  const folders = quotas.all.map(({ prefix, limits, count }) => ({
    range: prefixRange(prefix),
    limitBytes: limits.bytes ?? Infinity,
    usedBytes: count.bytes ?? 0,
    liveBytes,
  }))
  return [
    { range: ALL, limitBytes: quotaBackendBytes, usedBytes: state.bytesInUse, liveBytes },
    {
      range: ALL,
      limitBytes: keyMemory.limitBytes,
      usedBytes: keyMemory.bytes,
      liveBytes: ({ heapBytes }) => keyMemory.liveBytes(heapBytes),
    },
    ...folders,
  ]
}
