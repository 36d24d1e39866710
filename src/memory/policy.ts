/**
 * Decides about admission, caches and collections. The policy is pure: samples and the ledger's
 * totals go in, and decisions come out. docs/internals/memory.md explains the rules.
 */

import { assert } from '../base/assert.ts'
import { GarbagePacing } from './garbage-pacing.ts'
import type { Rooms } from './key-growth.ts'
import type { ClientUse, Collection, MemorySample } from './sample.ts'

const MIB = 1024 * 1024

/**
 * The policy counts memory in steps of 1/32 of the limit. At the smallest limit a step is 4 MiB,
 * which is about the garbage between two samples.
 */
const STEPS = 32
/**
 * A member is full once only this many steps are unused. They are left for the program's code,
 * dirty pages, and the growth between two samples.
 */
const MARGIN_STEPS = 3
/**
 * Memory is tight with this many free steps: garbage is collected, and the record cache shrinks.
 * The cache may grow again at twice as many.
 */
const TIGHT_STEPS = 3
/** An address, and a name, may grow while it holds less than this many times the free room. */
const SHARES = { address: 3, name: 7 }
/** V8 aborts a heap that is fuller than this, once its collections take most of the time. */
const USABLE_HEAP_SHARE = 0.85
/** The kernel's structures for an idle socket, as measured. */
const SOCKET_KERNEL_BYTES = 4096
/** A `shrink` blocks for up to 5 ms for each MiB of the heap, so it must be worth the pause, and rare. */
const SHRINK = { heapBytesMax: 128 * MIB, freeShareMin: 1 / 4, timeShareMax: 1 / 50 }
/** Collections for a shortage pause for as long as they took, and for at least this long. */
const URGENT_PAUSE_MS = 100
/**
 * Collections that no work waits for pause this many times as long. Those for released memory are
 * rarer, because a busy member releases memory all the time, and takes it again at once.
 */
const PAUSE_FACTOR = { stopped: 10, released: 50 }
/** Once clients have released this much, the member returns it to the kernel even without a shortage. */
const RELEASED_BYTES_MIN = 4 * MIB
/** The backup's thread rests once fewer steps than this are free, and for `msMax` once none is. */
const REST = { steps: 2, msMax: 500 }
/** One collection misses the objects that die while it runs. */
const COLLECTIONS_BEFORE_SHEDDING = 2

export interface MemoryLimits {
  /** The memory that is really there, whatever the budget. */
  readonly limitBytes: number
  /** The size of V8's old generation. */
  readonly heapLimitBytes: number
  /** The budget's parts for garbage, and for the work of all clients. */
  readonly garbageBytes: number
  readonly workBytes: number
  /** The memory that clients must leave unused, however small the limit. */
  readonly marginBytesMin?: number
}

/** The reasons for a collection that a sample does not show. */
export interface Demand {
  readonly isWorkWaiting: boolean
  /** Keys are about to stop the cluster's writes. */
  readonly isOverdrawn: boolean
  /** This member has stopped the cluster's writes, so it must notice when keys are deleted. */
  readonly isStopped: boolean
}

/**
 * The one rule by which clients share memory: returns how much a client may add, if its address and
 * its name hold these bytes. A leak takes at most 3/4 of the room from one address, and 7/8 from many.
 */
export function shareLeft(addressBytes: number, nameBytes: number, roomBytes: number): number {
  assert(addressBytes >= 0 && addressBytes <= nameBytes, 'an address is a part of its name')
  const left = (bytes: number, share: number): number => (share * roomBytes - bytes) / (share + 1)
  return Math.min(left(addressBytes, SHARES.address), left(nameBytes, SHARES.name))
}

export class MemoryPolicy {
  isTight = false
  readonly stepBytes: number
  readonly pacing: GarbagePacing
  readonly #limits: MemoryLimits
  /** The bytes that clients, and that keys, can safely add, by the latest sample. */
  #free = { forClients: Infinity, forKeys: Infinity }
  #socketBytes = 0
  /** Whether the process has used up a part of even the smallest margin. */
  #isNearKill = false
  /** The free and the charged memory together. It falls when garbage or keys take memory. */
  #capacityBytes = 0
  /** The highest capacity and `held` charges since the last collection. */
  #peak = { capacityBytes: -Infinity, heldBytes: 0 }
  /** V8 leaves its free pages out of the heap's size, so they show only as a drop from this peak. */
  #heapPeakBytes = 0
  #collectingSinceMs: number | undefined
  /** The earliest time for the next collection of each kind. */
  readonly #dueMs = {
    urgent: -Infinity,
    stopped: -Infinity,
    released: -Infinity,
    shrink: -Infinity,
  }
  #failedCollections = 0

  constructor(limits: MemoryLimits) {
    this.#limits = limits
    this.stepBytes = Math.min(limits.limitBytes, limits.heapLimitBytes) / STEPS
    this.pacing = new GarbagePacing(limits)
  }

  onSample(sample: MemorySample, use: ClientUse): void {
    const { residentBytes, socketBytes, heapBytes, heapPageBytes } = sample
    const { limitBytes, heapLimitBytes, marginBytesMin = 0 } = this.#limits
    const unusedBytes =
      limitBytes - residentBytes - socketBytes - use.connections * SOCKET_KERNEL_BYTES
    const forKeys = unusedBytes - (limitBytes * MARGIN_STEPS) / STEPS
    const inHeap = heapLimitBytes * USABLE_HEAP_SHARE - heapBytes
    assert(!Number.isNaN(forKeys + inHeap), 'a sample consists of numbers')
    this.#heapPeakBytes = Math.max(this.#heapPeakBytes, heapPageBytes)
    this.#socketBytes = socketBytes
    this.#isNearKill = forKeys < 0 && unusedBytes < marginBytesMin
    this.#free = { forClients: Math.min(forKeys, unusedBytes - marginBytesMin, inHeap), forKeys }
    this.#onFree(use)
  }

  /** Replaces `onSample` in a member that shares its process, where only the charges count. */
  onCharges(use: ClientUse): void {
    this.#free.forClients = STEPS * this.stepBytes - use.heldBytes - use.drainingBytes
    this.#onFree(use)
  }

  // Admission

  /**
   * Returns the memory that is free for clients. All clients together may always hold a step and a
   * half, or nobody could connect to delete the keys that fill a member.
   */
  freeBytes({ heldBytes, drainingBytes }: ClientUse): number {
    const grantedBytes = MARGIN_STEPS * this.stepBytes - 2 * (heldBytes + drainingBytes)
    return Math.max(this.#free.forClients, grantedBytes)
  }

  /**
   * Returns the room for growth, which is negative in a full member. It includes up to a step of
   * work, because work drains by itself and should cause waits rather than refusals.
   */
  roomBytes(use: ClientUse): number {
    const drainingBytes = Math.max(0, use.drainingBytes - use.expectedBytes) + this.#socketBytes
    return this.freeBytes(use) + Math.min(drainingBytes, this.stepBytes)
  }

  /** Returns the room for growth, and that for keys, which includes all work because that will pass. */
  rooms(use: ClientUse): Rooms {
    const forKeys = this.#free.forKeys + use.drainingBytes + this.#socketBytes
    return { forClients: this.roomBytes(use), forKeys }
  }

  /**
   * Returns the bytes that new work may take. The work of all clients holds back up to half a step, and
   * that of its own name and address a quarter each, which leaves that room to the others.
   */
  roomForWork(use: ClientUse, nameBytes: number, addressBytes: number): number {
    const quarter = this.stepBytes / 4
    const allBytes = Math.min(use.drainingBytes + this.#socketBytes, 2 * quarter)
    const ownBytes = Math.min(nameBytes, quarter) + Math.min(addressBytes, quarter)
    // The minimum that `freeBytes` grants comes out of the margin, where garbage must not pile up.
    const awaitsCollection = this.#free.forKeys < 0 && this.mayHaveGarbage
    return (
      (awaitsCollection ? this.#free.forKeys : this.freeBytes(use)) -
      use.expectedBytes -
      allBytes -
      ownBytes
    )
  }

  /**
   * Returns the room for queues. A queue grows only while it holds less than some part of this, so
   * the queues need no shares of their own, and none can starve the others.
   */
  spareBytes(use: ClientUse): number {
    const { workBytes } = this.#limits
    const budgetBytes = Math.max(workBytes - use.drainingBytes, workBytes / 4)
    return Math.min(budgetBytes, this.roomForWork(use, Infinity, Infinity))
  }

  // Caches and collections

  /** Memory that is neither free nor charged may be garbage, for which no client should pay. */
  get mayHaveGarbage(): boolean {
    return this.#capacityBytes < this.#peak.capacityBytes - this.stepBytes / 2
  }

  /**
   * Whether a `shrink` must run at once, because garbage may soon get the process killed. An
   * incremental collection would come too late: a busy member allocates 20 MiB while it runs.
   */
  get needsRescue(): boolean {
    return this.#isNearKill && this.mayHaveGarbage
  }

  /** Call this after that `shrink`, and after a new sample. */
  onRescued(): void {
    this.#peak.capacityBytes = this.#capacityBytes
    this.#heapPeakBytes = 0
  }

  /** Returns the collection to start. Report the end of any but a scavenge to `onCollected`. */
  collectionFor(sample: MemorySample, use: ClientUse, demand: Demand): Collection | undefined {
    this.#peak.capacityBytes = Math.max(this.#peak.capacityBytes, this.#capacityBytes)
    this.#peak.heldBytes = Math.max(this.#peak.heldBytes, use.heldBytes)
    const paced = this.pacing.collectionFor(sample)
    if (this.#collectingSinceMs !== undefined) return paced && 'scavenge'
    const collection = this.#returningCollection(sample, use, demand, paced === 'full') ?? paced
    if (collection !== undefined && collection !== 'scavenge')
      this.#collectingSinceMs = sample.nowMs
    return collection
  }

  /**
   * The pause of the backup's thread after each of its collections. The ledger does not see what a
   * backup copies, so the backup waits for memory in this way, as other work does in its queue.
   */
  get restMs(): number {
    const lackingShare = 1 - this.#free.forKeys / (REST.steps * this.stepBytes)
    return REST.msMax * Math.min(Math.max(lackingShare, 0), 1)
  }

  /** Returns whether the member is still full, and must close connections. Take a sample first. */
  onCollected(collection: Collection, nowMs: number, use: ClientUse): boolean {
    assert(this.#collectingSinceMs !== undefined, 'only a collection that has started can end')
    const tookMs = nowMs - this.#collectingSinceMs
    const pauseMs = Math.max(tookMs, URGENT_PAUSE_MS)
    this.#collectingSinceMs = undefined
    this.#dueMs.urgent = nowMs + pauseMs
    if (collection === 'full') return false
    this.#dueMs.stopped = nowMs + PAUSE_FACTOR.stopped * pauseMs
    this.#dueMs.released = nowMs + PAUSE_FACTOR.released * pauseMs
    if (collection === 'shrink') {
      this.#dueMs.shrink = nowMs + tookMs / SHRINK.timeShareMax
      this.#heapPeakBytes = 0
    }
    this.#peak = { capacityBytes: this.#capacityBytes, heldBytes: use.heldBytes }
    this.#failedCollections = this.roomBytes(use) < 0 ? this.#failedCollections + 1 : 0
    return (
      this.#failedCollections > 0 && this.#failedCollections % COLLECTIONS_BEFORE_SHEDDING === 0
    )
  }

  #onFree(use: ClientUse): void {
    this.#capacityBytes = this.#free.forClients + use.heldBytes + use.drainingBytes
    this.isTight = this.freeBytes(use) <= (this.isTight ? 2 : 1) * TIGHT_STEPS * this.stepBytes
    if (this.roomBytes(use) >= 0) this.#failedCollections = 0
  }

  /** Returns a collection that gives memory back to the kernel, if one is needed and due. */
  #returningCollection(
    sample: MemorySample,
    use: ClientUse,
    { isWorkWaiting, isOverdrawn, isStopped }: Demand,
    isPacedDue: boolean,
  ): Collection | undefined {
    const { nowMs, heapBytes } = sample
    if (isWorkWaiting || this.#free.forClients < TIGHT_STEPS * this.stepBytes) {
      if (nowMs >= this.#dueMs.shrink && this.#isWorthShrinking(sample, isStopped)) return 'shrink'
      const mayHelp = isOverdrawn || this.mayHaveGarbage || this.roomBytes(use) < 0
      if (isPacedDue || (mayHelp && nowMs >= this.#dueMs.urgent)) return 'release'
    }
    // A collection takes time in proportion to the heap, so a large heap waits for a larger gain.
    const releasedBytes = this.#peak.heldBytes - use.heldBytes
    const isWanted = isStopped || releasedBytes >= Math.max(RELEASED_BYTES_MIN, heapBytes / 8)
    return isWanted && nowMs >= this.#dueMs[isStopped ? 'stopped' : 'released']
      ? 'release'
      : undefined
  }

  /** While writes are stopped, a smaller gain is worth a longer pause. */
  #isWorthShrinking({ heapPageBytes }: MemorySample, isStopped: boolean): boolean {
    const keptBytes = this.#heapPeakBytes - heapPageBytes
    if (isStopped) return keptBytes > this.stepBytes / 4
    return keptBytes > heapPageBytes * SHRINK.freeShareMin && heapPageBytes <= SHRINK.heapBytesMax
  }
}
