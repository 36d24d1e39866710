/**
 * Keeps keys and leases from filling the heap, which would abort all members at once. Beyond their
 * limit, the member raises the NOSPACE alarm, as at the quota.
 *
 * The estimate is generous, and the heap also holds garbage and clients' state. Each is an upper bound,
 * so the smaller one counts. Deletions take memory too, until they are compacted, and may exceed the
 * limit by an eighth. Nobody can refuse the expiry of a lease, so the tombstones of its keys count in advance.
 */

import type { HeapUsage } from '../../base/ports.ts'
import { AlarmType } from '../../codec/etcdserverpb.ts'
import { keyBytesInHeap } from '../../config/memory-budget.ts'
import type { Applier } from '../apply/applier.ts'
import { inBackground } from '../job.ts'

export interface KeyMemoryPorts {
  readonly applier: Pick<Applier, 'store' | 'leases' | 'alarms'>
  readonly heap: HeapUsage
  readonly raiseAlarm: () => Promise<unknown>
}

/** A key takes these bytes beside its own, in the index and again if it has a lease. */
const KEY_BYTES = 80
/** A version takes 24 bytes in an array, which has spare slots and is copied to grow. */
const VERSION_BYTES = 60
/** A key with one version is a plain number. Its deletion adds an object and an array. */
const TOMBSTONE_BYTES = 144
/** The lease's own copy of the key is freed meanwhile. */
const LEASED_TOMBSTONE_BYTES = 80
const DELETION_SHARE = 1 / 8
const LEASE_BYTES = 750

export class KeyMemory {
  readonly limitBytes: number
  readonly #ports: KeyMemoryPorts
  #isRaising = false
  #lastEstimate = Infinity
  /** The deleted keys that the compaction at this revision had to keep. */
  #kept = { revision: -1, bytes: 0 }

  constructor(ports: KeyMemoryPorts, keyBytes: number) {
    this.#ports = ports
    this.limitBytes = Math.min(keyBytes, keyBytesInHeap(ports.heap.limitBytes))
  }

  get bytes(): number {
    return Math.max(0, this.#usedBytes + this.#adjustment)
  }

  get isFull(): boolean {
    return this.#estimate + this.#adjustment >= this.limitBytes && this.bytes >= this.limitBytes
  }

  /** Like `deletableKeys >= keyCount`, by the estimate alone, which is cheap enough for every write. */
  get canDeleteAll(): boolean {
    return this.#deletableBeside(this.#estimate) >= this.#ports.applier.store.keyCount
  }

  get deletableKeys(): number {
    return this.#deletableBeside(this.#usedBytes)
  }

  /** A member with less memory than the others may get all its writes through them. */
  tick(): void {
    const { applier, raiseAlarm } = this.#ports
    this.#noteCompaction()
    const hasGrown = this.#estimate > this.#lastEstimate
    this.#lastEstimate = this.#estimate
    if (!hasGrown || this.#isRaising || !this.isFull) return
    if (applier.alarms.isActive(AlarmType.NOSPACE)) return
    this.#isRaising = true
    const raised = raiseAlarm().finally(() => (this.#isRaising = false))
    inBackground('raising the NOSPACE alarm', raised)
  }

  /**
   * A compaction keeps the keys that its own revision deleted, and without a write there is no later
   * revision to compact at. So they do not count until the next one, up to a quarter of the limit.
   */
  #noteCompaction(): void {
    const { index, currentRevision, finishedCompactRevision: revision } = this.#ports.applier.store
    if (revision === this.#kept.revision) return
    const deadShare = revision === currentRevision ? 1 - index.liveCount / (index.size || 1) : 0
    const bytes = deadShare * (index.keyBytes + index.size * (KEY_BYTES + VERSION_BYTES))
    this.#kept = { revision, bytes: Math.min(bytes, this.limitBytes / 4) }
  }

  #deletableBeside(usedBytes: number): number {
    return Math.floor((this.limitBytes * (1 + DELETION_SHARE) - usedBytes) / TOMBSTONE_BYTES)
  }

  /** The tombstones of a large deletion reach the heap only while its records are written. */
  get #usedBytes(): number {
    const { heap, applier } = this.#ports
    const comingBytes = applier.store.unwrittenDeletions * TOMBSTONE_BYTES
    return Math.min(this.#estimate, heap.usedBytes() + comingBytes)
  }

  get #adjustment(): number {
    return this.#ports.applier.leases.keyCount * LEASED_TOMBSTONE_BYTES - this.#kept.bytes
  }

  get #estimate(): number {
    const { store, leases } = this.#ports.applier
    const { size, keyBytes, versionCount } = store.index
    const indexBytes = keyBytes + size * KEY_BYTES
    const leasedShare = Math.min(1, leases.keyCount / Math.max(1, size))
    return indexBytes * (1 + leasedShare) + versionCount * VERSION_BYTES + leases.size * LEASE_BYTES
  }
}
