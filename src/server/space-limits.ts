/** Lists the limits that history counts against, for the compaction by space. */

import { bisect } from '../base/bisect.ts'
import { prefixRange, type KeyRange } from '../base/key-range.ts'
import type { Clock } from '../base/ports.ts'
import { measureLive, type LiveSize } from '../mvcc/live-size.ts'
import type { Store } from '../mvcc/store.ts'
import { STATUS, StatusError } from '../rpc/status.ts'
import type { StateStore } from '../storage/ports.ts'
import type { RevisionStamps } from './apply/revision-stamps.ts'
import { SERVER } from './caller.ts'
import type { MemoryGovernor } from '../memory/governor.ts'
import type { KeyMemory } from '../memory/key-memory.ts'
import type { SlicedReads } from './reads/sliced-reads.ts'
import type { QuotaTable } from './services/usage/quota-table.ts'
import type { SpaceLimit } from './upkeep/space-rule.ts'
import type { SpacePorts } from './upkeep/space-schedule.ts'

interface Parts {
  readonly applier: { readonly store: Store; readonly stamps: RevisionStamps }
  readonly state: Pick<StateStore, 'bytesInUse'>
  readonly reads: SlicedReads
  readonly quotas: QuotaTable
  readonly keyMemory: KeyMemory
  readonly accounts: { readonly governor: Pick<MemoryGovernor, 'isTight'> }
  readonly clock: Clock
  readonly wallMs: () => number
  readonly quotaBackendBytes: number
}

const ALL: KeyRange = { type: 'all' }
/**
 * History beyond this share of the limit for keys only borrows its memory. It gives that back when
 * memory is tight, or when a large deletion might be refused.
 */
const OWN_MEMORY_SHARE = 1 / 3

export function spacePorts(parts: Parts): SpacePorts {
  const { applier, reads, clock, wallMs } = parts
  const { store } = applier
  const measure = (range: KeyRange, isWanted: () => boolean): Promise<LiveSize | undefined> =>
    reads
      .run(SERVER, (yieldTurn) =>
        measureLive(store, range, async (records) => {
          await yieldTurn(records)
          if (!isWanted()) throw new StatusError(STATUS.CANCELLED, 'the measurement is out of date')
        }),
      )
      .catch((error: unknown) => {
        if (error instanceof StatusError) return undefined
        throw error
      })
  const revisionAgo = (ms: number): number => revisionAt(applier, wallMs() - ms)
  return { store, clock, measure, revisionAgo, limits: () => limitsOf(parts) }
}

/** Returns the revision that was current at `timeMs`, or 0 if no kept revision is that old. */
function revisionAt({ store, stamps }: Parts['applier'], timeMs: number): number {
  const first = Math.max(1, store.compactedRevision)
  const isLater = (revision: number): boolean => (stamps.get(revision)?.timeMs ?? Infinity) > timeMs
  const later = bisect(first, store.currentRevision + 1, isLater)
  return later > first ? later - 1 : 0
}

function limitsOf(parts: Parts): SpaceLimit[] {
  const { state, quotas, quotaBackendBytes: limitBytes } = parts
  const liveBytes = ({ recordBytes }: LiveSize): number => recordBytes
  const folders = quotas.all.map(({ prefix, limits, count }) => ({
    name: `folder ${prefix}`,
    range: prefixRange(prefix),
    limitBytes: limits.bytes ?? Infinity,
    usedBytes: count.bytes ?? 0,
    liveBytes,
  }))
  const quota = { name: 'quota', range: ALL, limitBytes, usedBytes: state.bytesInUse, liveBytes }
  return [quota, ...keyLimitsOf(parts), ...folders]
}

function keyLimitsOf({ keyMemory, accounts }: Parts): SpaceLimit[] {
  const keys = {
    name: 'keys',
    range: ALL,
    limitBytes: keyMemory.limitBytes,
    usedBytes: keyMemory.bytes,
    liveBytes: ({ heapBytes }: LiveSize) => keyMemory.liveBytes(heapBytes),
  }
  if (!accounts.governor.isTight && keyMemory.canDeleteAll) return [keys]
  return [keys, { ...keys, name: 'borrowed memory', historyShareMax: OWN_MEMORY_SHARE }]
}
