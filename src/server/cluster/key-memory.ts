/**
 * Keeps keys and leases from filling the heap, which would abort all members at once. Beyond their
 * fixed limit, the member raises the NOSPACE alarm, as at the quota.
 *
 * The index counts its own memory. Leases count generously, but only up to the size
 * of the whole heap. Deletions take memory too, until they are compacted, and may exceed the limit
 * by an eighth. Nobody can refuse the expiry of a lease, so the tombstones of its keys count in
 * advance.
 */

import type { HeapUsage } from '../../base/ports.ts'
import { AlarmType } from '../../codec/generated/etcdserverpb.ts'
import { LEASE_BYTES } from '../../memory/budget.ts'
import type { ClientAccounts } from '../../memory/client-accounts.ts'
import type { AccountClient } from '../../memory/client-table.ts'
import { keyBytesInHeap, keyBytesInMemory } from '../../memory/heap-limits.ts'
import type { Applier } from '../apply/applier.ts'
import { fitsInHeap, loadedBytes, reportFullHeap } from '../heap-check.ts'
import { inBackground } from '../job.ts'

export interface KeyMemoryPorts {
  readonly applier: Pick<Applier, 'store' | 'leases' | 'alarms'>
  readonly heap: HeapUsage
  readonly raiseAlarm: () => Promise<unknown>
  readonly accounts: Pick<ClientAccounts, 'governor' | 'mayLease'>
}

/** A lease takes these bytes for each of its keys, and may hold a copy of the key. */
const LEASED_KEY_BYTES = 80
/** A key with one version is a plain number. Its deletion adds an object and an array. */
const TOMBSTONE_BYTES = 144
/** The lease's own copy of the key is freed meanwhile. */
const LEASED_TOMBSTONE_BYTES = 80
const DELETION_SHARE = 1 / 8
/** A store that is far beyond its limit can still delete this much between two compactions. */
const DELETION_SHARE_MIN = 1 / 128
/**
 * Tombstones that cannot be compacted yet are exempt, up to this share. The heap can still load
 * that.
 */
const KEPT_SHARE = 1 / 7
/** The exemption leaves this share of the limit free, so that some writes fit again. */
const REOPENED_SHARE = 1 / 32

export class KeyMemory {
  /** The limit that keys and leases share, as the log and the manual give it. */
  readonly limitBytes: number
  readonly #keyBytes: number
  readonly #ports: KeyMemoryPorts
  #isRaising = false
  #hasStopped = false
  #lastEstimate = Infinity
  /** The deleted keys that the compaction at this revision had to keep. */
  #kept = { revision: -1, keys: 0, bytes: 0 }

  constructor(ports: KeyMemoryPorts, keyBytes: number) {
    this.#ports = ports
    this.#keyBytes = keyBytes
    this.limitBytes = Math.min(
      keyBytes,
      keyBytesInHeap(ports.heap.limitBytes, Number.MAX_SAFE_INTEGER),
    )
  }

  /** Once the keys are full, the alarm refuses a lease instead. */
  mayLease(client: AccountClient): boolean {
    if (this.isFull) return true
    const { accounts } = this.#ports
    const roomBytes = this.#fixedLimit(0) - this.#estimate - this.#adjustment
    return accounts.mayLease(client, Math.min(roomBytes, accounts.governor.keyRoomBytes))
  }

  get advice(): string {
    return this.#ports.heap.advice
  }

  /**
   * The part of `limitBytes` that is taken. Many short keys take more than their size, for the gaps
   * between them.
   */
  get bytes(): number {
    return (Math.max(0, this.#usedBytes + this.#adjustment) * this.limitBytes) / this.#fixedLimit(0)
  }

  get isFull(): boolean {
    this.#noteCompaction()
    const roomBytes = this.#alarmBytes - this.#adjustment
    return this.#estimate >= roomBytes && this.#usedBytes >= roomBytes
  }

  /**
   * Whether `deletableKeys` covers all keys. It uses the estimate alone, which is cheap enough for
   * every write.
   */
  get canDeleteAll(): boolean {
    return this.#deletableBeside(this.#estimate) >= this.#ports.applier.store.keyCount
  }

  get deletableKeys(): number {
    this.#noteCompaction()
    const { size, liveCount } = this.#ports.applier.store.index
    const deletedKeys = Math.max(0, size - liveCount - this.#kept.keys)
    return Math.max(this.#deletableBeside(this.#usedBytes), this.#grantedKeys - deletedKeys)
  }

  /** No alarm stops the entries that are already committed, as in a replay. */
  onApplied(): void {
    const { heap, applier } = this.#ports
    if (this.#hasStopped || fitsInHeap(heap, applier.store.index, applier.leases)) return
    this.#hasStopped = true
    reportFullHeap(heap)
  }

  /** A member with less memory than the others may get all its writes through them. */
  tick(afterMs: number): void {
    const { applier, raiseAlarm, accounts } = this.#ports
    accounts.governor.onKeys(this.#estimate, afterMs)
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
   * A compaction keeps the keys that its own revision deleted, and without a write there is no
   * later revision to compact at. So until the next one, just enough of them is exempt to let some
   * writes in.
   */
  #noteCompaction(): void {
    const { index, currentRevision, finishedCompactRevision: revision } = this.#ports.applier.store
    if (revision === this.#kept.revision) return
    const keys = revision === currentRevision ? index.size - index.liveCount : 0
    const bytes = (keys * index.heapBytes) / (index.size || 1)
    const limitBytes = this.#alarmBytes
    const excessBytes = Math.max(
      0,
      this.#usedBytes + this.#leasedTombstoneBytes - limitBytes * (1 - REOPENED_SHARE),
    )
    this.#kept = { revision, keys, bytes: Math.min(bytes, excessBytes, limitBytes * KEPT_SHARE) }
  }

  /** Only V8's heap counts leases here, so that their leak raises no alarm while the keys fit. */
  get #alarmBytes(): number {
    return this.#fixedLimit(this.#leaseBytes)
  }

  #fixedLimit(exemptBytes: number): number {
    const { heap, applier } = this.#ports
    return Math.min(
      keyBytesInMemory(this.#keyBytes, applier.store.index.size) + exemptBytes,
      keyBytesInHeap(heap.limitBytes, this.#count),
    )
  }

  get #leaseBytes(): number {
    return this.#ports.applier.leases.size * LEASE_BYTES
  }

  /**
   * A deletion adds its tombstones at once, so it must also fit into the memory that is really
   * free.
   */
  #deletableBeside(usedBytes: number): number {
    const realBytes = this.#estimate + Math.max(0, this.#ports.accounts.governor.keyRoomBytes)
    const limitBytes = Math.min(this.#alarmBytes, realBytes) * (1 + DELETION_SHARE)
    return Math.floor((limitBytes - usedBytes) / TOMBSTONE_BYTES)
  }

  /** A deletion of this many keys needs no free memory. */
  get #grantedKeys(): number {
    return Math.floor((this.#alarmBytes * DELETION_SHARE_MIN) / TOMBSTONE_BYTES)
  }

  /** The tombstones of a large deletion reach the heap only while its records are written. */
  get #comingBytes(): number {
    return this.#ports.applier.store.unwrittenDeletions * TOMBSTONE_BYTES
  }

  get #usedBytes(): number {
    const { heap, applier } = this.#ports
    const heapBytes = Math.max(loadedBytes(applier.store.index, applier.leases), heap.usedBytes())
    return Math.min(this.#estimate, heapBytes + this.#comingBytes)
  }

  get #count(): number {
    const { store, leases } = this.#ports.applier
    return store.index.size + leases.size
  }

  get #adjustment(): number {
    return this.#leasedTombstoneBytes - this.#kept.bytes
  }

  get #leasedTombstoneBytes(): number {
    return this.#ports.applier.leases.keyCount * LEASED_TOMBSTONE_BYTES
  }

  get #estimate(): number {
    const { store, leases } = this.#ports.applier
    const { size, keyBytes, heapBytes } = store.index
    const leasedBytes = leases.keyCount * (LEASED_KEY_BYTES + keyBytes / (size || 1))
    return heapBytes + this.#comingBytes + leasedBytes + this.#leaseBytes
  }
}
