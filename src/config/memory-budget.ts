/**
 * Divides a member's memory among the caches and queues that grow under load. Node, the key index,
 * leases and uncollected garbage take the rest. One kind of load fills only a few of the shares.
 * docs/resources.md lists what happens at each bound.
 */

import { totalmem } from 'node:os'
import type { Parsed } from './flag-values.ts'

const KIB = 1024
const MIB = 1024 * KIB
const GIB = 1024 * MIB

/** With less, the memory that does not depend on the budget leaves no room for the shares. */
export const BUDGET_BYTES_MIN = 256 * MIB
/** The largest table has 16 MiB, and about 30 bytes of index for each block of 4 KiB. */
const TABLE_INDEX_BYTES = 128 * KIB

export interface MemoryBudget {
  readonly totalBytes: number
  readonly source: 'setting' | 'container' | 'machine'
  readonly recordCacheBytes: number
  /** The number of LevelDB's tables that may stay open with their indexes in memory. */
  readonly extraOpenTables: number
  /** Large responses of all clients, while they are built and until they are read. */
  readonly responseBytes: number
  /** A longer response is refused, because it alone could exceed the budget. */
  readonly longestResponseBytes: number
  /** The number of reads that wait for their turn. */
  readonly waitingReads: number
  /** Events that wait on all watch streams. */
  readonly watchBytes: number
  /** Large writes of all clients, from their first bytes until their responses. */
  readonly uploadBytes: number
  /** The log between two checkpoints. As much again is kept for members that are behind. */
  readonly checkpointBytes: number
  /** The log that is kept for a member while it receives a snapshot. */
  readonly heldLogBytes: number
  /** Entries that the leader has accepted and not yet committed. */
  readonly uncommittedBytes: number
  /** Entries that the leader has sent to one follower, and that it has not acknowledged. */
  readonly inflightBytes: number
  /** Applied records that wait for the state disk. */
  readonly unwrittenBytes: number
  /** Proposals that wait for a leader or for the disk. */
  readonly heldProposalBytes: number
  /** Garbage that a small heap may gather. V8 collects after 64 MiB of new buffers in any case. */
  readonly heapHeadroomBytes: number
  /** The heap of the thread that checks values against schemas. */
  readonly schemaHeapBytes: number
}

/** Without a setting, the budget is the container's limit, or else the machine's memory. */
export function memoryBudgetOf(
  settingBytes: number,
  containerBytes = process.constrainedMemory(),
  machineBytes = totalmem(),
): MemoryBudget {
  if (settingBytes > 0) return divide(settingBytes, 'setting')
  // Without a limit, Node reports undefined, 0 or a number near 2^64, depending on its version.
  const isLimited = containerBytes > 0 && containerBytes < machineBytes
  return isLimited ? divide(containerBytes, 'container') : divide(machineBytes, 'machine')
}

function divide(totalBytes: number, source: MemoryBudget['source']): MemoryBudget {
  const share = (divisor: number, max: number): number =>
    Math.min(Math.floor(totalBytes / divisor), max)
  return {
    totalBytes,
    source,
    recordCacheBytes: share(16, 128 * MIB),
    extraOpenTables: share(32 * TABLE_INDEX_BYTES, 16_000),
    responseBytes: share(8, 4 * GIB),
    longestResponseBytes: Math.max(share(2, Infinity), totalBytes - BUDGET_BYTES_MIN),
    waitingReads: share(32 * KIB, 200_000),
    watchBytes: share(16, 256 * MIB),
    uploadBytes: share(64, 32 * MIB),
    checkpointBytes: share(32, 64 * MIB),
    heldLogBytes: share(8, 512 * MIB),
    uncommittedBytes: share(8, GIB),
    inflightBytes: share(32, 64 * MIB),
    unwrittenBytes: share(32, 64 * MIB),
    heldProposalBytes: share(8, 64 * MIB),
    heapHeadroomBytes: share(16, 96 * MIB),
    schemaHeapBytes: share(4, 512 * MIB),
  }
}

const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i?))?b?$/i
const PREFIXES = 'kmgt'

/** Accepts bytes, or a unit as Kubernetes and Go write it: 512Mi, 512MiB, 2G. 0 means no setting. */
export function parseMemoryBudget(text: string): Parsed<number> {
  const [, amount, prefix, binary] = SIZE.exec(text) ?? []
  if (amount === undefined) return { ok: false, reason: 'expected a size, such as 512MiB or 2GiB' }
  const power = prefix === undefined ? 0 : PREFIXES.indexOf(prefix.toLowerCase()) + 1
  const value = Math.floor(Number(amount) * (binary ? 1024 : 1000) ** power)
  if (value === 0 || value >= BUDGET_BYTES_MIN) return { ok: true, value }
  return { ok: false, reason: 'expected 256MiB or more' }
}
