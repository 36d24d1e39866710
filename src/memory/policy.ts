/**
 * Decides about admission, caches, collections and the limit for keys. It is pure: samples and the
 * ledger's totals go in, and decisions come out. docs/internals/memory.md explains the rules.
 *
 *     free memory, in steps of 1/32 of the limit
 *     3     tight: caches shrink, and garbage is collected
 *     2     short: growth is rationed from a reserve of one step
 *     0     full: no work starts, and connections are closed if two collections do not help
 */

import { LEASE_BYTES, PROGRAM_BYTES } from './budget.ts'
import { GarbagePacing } from './garbage-pacing.ts'
import type { ClientUse, Collection, MemorySample } from './sample.ts'

const KIB = 1024
const MIB = 1024 * KIB

/** At the smallest limit a step is 4 MiB, which is about the garbage between two samples. */
const STEPS = 32
const LEVELS = { tight: 3, short: 2, full: 0 }
/** Caches and garbage take up to three steps more when they may grow again. */
const RELAXED_STEPS = LEVELS.tight + 3
/** The rest frees about a step. */
const TIGHT_CACHE_SHARE = 1 / 4
/** The steps beyond `full`, for the program's code, dirty pages, and the growth between two samples. */
const MARGIN_STEPS = 3
/** V8 aborts a fuller heap once its collections take most of the time. */
const USABLE_HEAP_SHARE = 0.85
/** Measured: an idle socket's structures in the kernel, and the share of a TLS connection that is outside V8's heap. */
const SOCKET_KERNEL_BYTES = 4 * KIB
const NATIVE_SHARE = 3 / 4
/**
 * glibc and V8 keep much of what a burst has freed, and reuse it. Neither can use the other's pages, so
 * only half of the margin is staked on them.
 */
const REUSABLE_STEPS = MARGIN_STEPS / 2
/** Keys leave this above `short` for clients: 170 TLS connections in 256 MiB, or 230 from 341 MiB on. */
const CLIENT_ROOM = { steps: 1.5, bytesMax: 16 * MIB }
/** It lies above the 80% at which the doctor and the alert warn. */
const UNRATIONED_LEASE_SHARE = 7 / 8
/** Keys may take twice their estimate, so even with their margin they stop above `full`. */
const KEY_STEPS = { floor: 1.25, margin: 0.25 }
/** The room for keys is averaged over about this long, so that it is not the best moment between collections. */
const SMOOTHING_MS = 1000
/** A checkpoint briefly takes this much for each lease. The margin covers two steps of that. */
const CHECKPOINT = { leaseBytes: 250, coveredSteps: 2 }
/** A trim blocks for up to 5 ms for each MiB, so it must be worth the pause, and rare. */
const TRIM = { heapBytesMax: 128 * MIB, freeShareMin: 1 / 4, timeShareMax: 1 / 50 }
/** Full collections for a shortage take at most half of the time, and run at most once in a heartbeat. */
const FULL_PAUSE_MS_MIN = 100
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

/** The growth since memory became short, of all clients and along the path of one connection. */
export interface ClientGrowth {
  readonly totalBytes: number
  readonly ownBytes: number
}

export interface KeyMemoryUse {
  /** Excludes the leases. */
  readonly bytes: number
  readonly leases: number
  /** The memory of an application that is refused, which would lose its connections to the keys. */
  readonly refusedBytes: number
}

export class MemoryPolicy {
  readonly stepBytes: number
  readonly pacing: GarbagePacing
  readonly #limits: MemoryLimits
  /** The part of `marginBytesMin` that the margin's steps do not cover. */
  readonly #extraMarginBytes: number
  /** From the latest sample: the bytes that clients, and that keys, can safely add. */
  #free = { forClients: Infinity, residentForClients: Infinity, forKeys: Infinity }
  #socketBytes = 0
  #isTight = false
  /** V8 leaves its free pages out of the heap's size, so they show only as a drop from its peak. */
  #heapPages = { bytes: 0, peakBytes: 0 }
  /**
   * The free and the charged memory together, now and at most since the last collection. It leaves out
   * the minimum that `freeBytes` grants, which would hide the garbage of a member with few clients.
   */
  #capacity = { bytes: 0, peakBytes: 0 }
  /** The moment with the most connections. */
  #busiest = { connectionBytes: 0, nativeBytes: 0 }
  #collectingSinceMs: number | undefined
  readonly #dueMs = { full: -Infinity, trim: -Infinity }
  #failedCollections = 0
  #keyCapacityBytes: number | undefined
  #keyLimitBytes = Infinity
  /** Deleted keys leave their memory to new ones, although no sample shows it as free before a trim. */
  #keyPeakBytes = 0
  #lacksKeyRoom = false
  #leases = 0

  constructor(limits: MemoryLimits) {
    this.#limits = limits
    this.stepBytes = Math.min(limits.limitBytes, limits.heapLimitBytes) / STEPS
    const marginBytes = (limits.limitBytes * MARGIN_STEPS) / STEPS
    this.#extraMarginBytes = Math.max(0, (limits.marginBytesMin ?? 0) - marginBytes)
    this.pacing = new GarbagePacing(limits)
  }

  onSample(sample: MemorySample, use: ClientUse): void {
    const { residentBytes, socketBytes, heapBytes, heapPageBytes, bufferBytes } = sample
    const { limitBytes, heapLimitBytes } = this.#limits
    const pages = this.#heapPages
    pages.bytes = heapPageBytes
    pages.peakBytes = Math.max(pages.peakBytes, heapPageBytes)
    const kernelBytes = socketBytes + use.connections * SOCKET_KERNEL_BYTES
    const unusedBytes = limitBytes * (1 - MARGIN_STEPS / STEPS) - residentBytes - kernelBytes
    const keptByV8 = pages.peakBytes - heapPageBytes
    const keptByGlibc = this.#keptByGlibc(residentBytes - heapPageBytes - bufferBytes, use)
    const reusableBytes = REUSABLE_STEPS * this.stepBytes
    // Clients get no credit for V8's pages: the next garbage needs them, or V8 has returned them already.
    const residentForClients = unusedBytes + Math.min(Math.max(0, keptByGlibc), reusableBytes)
    this.#socketBytes = socketBytes
    this.#free = {
      forClients: Math.min(
        residentForClients - this.#extraMarginBytes,
        heapLimitBytes * USABLE_HEAP_SHARE - heapBytes,
      ),
      residentForClients,
      forKeys: unusedBytes + Math.min(keptByV8, reusableBytes),
    }
    this.#onFree(use)
  }

  /** For a member that shares its process: only the charges count toward the limit. */
  onCharges(use: ClientUse): void {
    this.#free.forClients = STEPS * this.stepBytes - use.heldBytes - use.drainingBytes
    this.#onFree(use)
  }

  // Admission

  /** Clients always get half a step above `short`, or nobody could delete the keys that fill a member. */
  freeBytes({ heldBytes, drainingBytes }: ClientUse): number {
    const grantedBytes = (LEVELS.short + 1) * this.stepBytes - 2 * (heldBytes + drainingBytes)
    return Math.max(this.#free.forClients, grantedBytes)
  }

  /** Returns the bytes above a level, once a step of work has drained. Work causes waits, not refusals. */
  roomAbove(level: keyof typeof LEVELS, use: ClientUse): number {
    const drainingBytes = Math.max(0, use.drainingBytes - use.expectedBytes) + this.#socketBytes
    return (
      this.freeBytes(use) + Math.min(drainingBytes, this.stepBytes) - LEVELS[level] * this.stepBytes
    )
  }

  /** A shortage ends a step above its start, or every collection would give a leak a new reserve. */
  isShort(use: ClientUse, wasShort: boolean): boolean {
    return this.roomAbove(wasShort ? 'tight' : 'short', use) < 0
  }

  /**
   * While memory is short, a connection may grow until the growth of itself, its address and its name
   * equals what is left of the reserve. So a leak takes half of the reserve at most, however it is spread.
   */
  mayGrow({ totalBytes, ownBytes }: ClientGrowth, use: ClientUse): boolean {
    return ownBytes < Math.min(this.stepBytes - totalBytes, this.roomAbove('full', use))
  }

  /**
   * Returns the bytes that new work may take. The work of all clients holds back up to half a step, and
   * that of its own name and address a quarter each, which leaves that room to the others.
   */
  roomForWork(use: ClientUse, nameBytes: number, addressBytes: number): number {
    const quarter = this.stepBytes / 4
    const allBytes = Math.min(use.drainingBytes + this.#socketBytes, 2 * quarter)
    const ownBytes = Math.min(nameBytes, quarter) + Math.min(addressBytes, quarter)
    return this.freeBytes(use) - use.expectedBytes - allBytes - ownBytes
  }

  /**
   * The room for queues. Each grows only while it holds less than some part of this, so the queues need
   * no shares of their own, and none can starve the others.
   */
  spareBytes(use: ClientUse): number {
    const { workBytes } = this.#limits
    const budgetBytes = Math.max(workBytes - use.drainingBytes, workBytes / 4)
    return Math.min(budgetBytes, this.roomForWork(use, Infinity, Infinity))
  }

  // Caches and collections

  get isTight(): boolean {
    return this.#isTight
  }

  /** The share of its budget that the record cache may use. */
  get cacheShare(): number {
    return this.#isTight ? TIGHT_CACHE_SHARE : 1
  }

  /** Memory that is neither free nor charged may be garbage, for which no client should pay. */
  get mayHaveGarbage(): boolean {
    return this.#capacity.bytes < this.#capacity.peakBytes - this.stepBytes / 2
  }

  /** Returns the collection to start. Report the end of any but a scavenge to `onCollected`. */
  collectionFor(
    sample: MemorySample,
    use: ClientUse,
    isWorkWaiting: boolean,
  ): Collection | undefined {
    this.#capacity.peakBytes = Math.max(this.#capacity.peakBytes, this.#capacity.bytes)
    const paced = this.pacing.collectionFor(sample)
    if (this.#collectingSinceMs !== undefined) return paced && 'scavenge'
    const isNeeded =
      isWorkWaiting || this.#lacksKeyRoom || this.#free.forClients < LEVELS.tight * this.stepBytes
    const collection = (isNeeded ? this.#collectionForShortage(sample, use) : undefined) ?? paced
    if (collection === 'full' || collection === 'trim') this.#collectingSinceMs = sample.nowMs
    return collection
  }

  /**
   * The pause of the backup's thread after each of its collections. The ledger does not see what a backup
   * copies, so this is how it waits for memory, like any other work.
   */
  get restMs(): number {
    return this.#free.forKeys < LEVELS.short * this.stepBytes ? FULL_PAUSE_MS_MIN : 0
  }

  /** Call it after the next sample. Returns whether connections must be closed. */
  onCollected(collection: Collection, nowMs: number, use: ClientUse): boolean {
    const tookMs = nowMs - (this.#collectingSinceMs ?? nowMs)
    this.#collectingSinceMs = undefined
    this.#dueMs.full = nowMs + Math.max(tookMs, FULL_PAUSE_MS_MIN)
    if (collection === 'trim') {
      this.#dueMs.trim = nowMs + tookMs / TRIM.timeShareMax
      this.#heapPages.peakBytes = 0
    }
    this.#capacity.peakBytes = this.#capacity.bytes
    if (this.roomAbove('full', use) >= 0 || ++this.#failedCollections < COLLECTIONS_BEFORE_SHEDDING)
      return false
    this.#failedCollections = 0
    return true
  }

  // The limit for keys

  /** The memory that keys really have, beside the leases. Their budget and V8's heap limit them too. */
  get keyLimitBytes(): number {
    return this.#keyLimitBytes
  }

  /**
   * Keys may take the memory that is free, except for the clients' room. The limit stays a quarter of a
   * step above the keys that were there when it ran out, so only their own growth raises the alarm.
   */
  onKeys(keys: KeyMemoryUse, use: ClientUse, afterMs: number): void {
    const step = this.stepBytes
    const { residentForClients, forKeys } = this.#free
    if (forKeys === Infinity) return
    const marginBytes = KEY_STEPS.margin * step
    const clientRoom = Math.min(CLIENT_ROOM.steps * step, CLIENT_ROOM.bytesMax)
    const shortBytes = LEVELS.short * step + this.#extraMarginBytes
    // A small store is not what clients lack, so keys give up no more than their own size.
    const yieldedBytes = Math.min(shortBytes + clientRoom - use.heldBytes, keys.bytes)
    const floorBytes = Math.max(yieldedBytes, KEY_STEPS.floor * step)
    const checkpointBytes = keys.leases * CHECKPOINT.leaseBytes - CHECKPOINT.coveredSteps * step
    const roomBytes =
      Math.min(forKeys, residentForClients - floorBytes + keys.refusedBytes) +
      (use.drainingBytes + this.#socketBytes - Math.max(0, checkpointBytes))
    // This sum stays about level while keys grow, so its average hardly lags behind them.
    const capacityBytes = keys.bytes + roomBytes
    const before = this.#keyCapacityBytes ?? capacityBytes
    const average = before + Math.min(1, afterMs / SMOOTHING_MS) * (capacityBytes - before)
    this.#keyCapacityBytes = Math.min(average, capacityBytes)
    this.#lacksKeyRoom = this.#keyCapacityBytes < keys.bytes
    // Other members may still grant leases. Those count as keys once this member has nothing left.
    const excessBytes = forKeys < 0 ? Math.max(0, keys.leases - this.#leases) * LEASE_BYTES : 0
    this.#leases = keys.leases
    const isAboveFloor = forKeys >= KEY_STEPS.floor * step
    this.#keyPeakBytes = Math.max(keys.bytes, isAboveFloor ? this.#keyPeakBytes : 0)
    const keptBytes = Math.min(this.#keyLimitBytes - excessBytes, this.#keyPeakBytes + marginBytes)
    this.#keyLimitBytes = Math.max(this.#keyCapacityBytes + marginBytes, keptBytes)
  }

  /** From here on, leases are rationed from the rest of the limit for keys, as connections are from the reserve. */
  areLeasesShort(bytes: number, limitBytes: number): boolean {
    return bytes >= limitBytes * UNRATIONED_LEASE_SHARE
  }

  /** It is what exceeds the program and its connections, or else what closed connections have not given back. */
  #keptByGlibc(nativeBytes: number, { connectionBytes }: ClientUse): number {
    if (connectionBytes >= this.#busiest.connectionBytes)
      this.#busiest = { connectionBytes, nativeBytes }
    const closedBytes = NATIVE_SHARE * (this.#busiest.connectionBytes - connectionBytes)
    const returnedBytes = Math.max(0, this.#busiest.nativeBytes - nativeBytes)
    return Math.max(nativeBytes - PROGRAM_BYTES - connectionBytes, closedBytes - returnedBytes)
  }

  #onFree(use: ClientUse): void {
    const freeBytes = this.freeBytes(use)
    this.#capacity.bytes = this.#free.forClients + use.heldBytes + use.drainingBytes
    this.#isTight = freeBytes <= (this.#isTight ? RELAXED_STEPS : LEVELS.tight) * this.stepBytes
    if (this.roomAbove('full', use) >= 0) this.#failedCollections = 0
  }

  #collectionForShortage({ nowMs }: MemorySample, use: ClientUse): Collection | undefined {
    const { bytes, peakBytes } = this.#heapPages
    const isWorthTrimming = peakBytes - bytes > bytes * TRIM.freeShareMin
    if (isWorthTrimming && bytes <= TRIM.heapBytesMax && nowMs >= this.#dueMs.trim) return 'trim'
    const mayHelp = this.mayHaveGarbage || this.roomAbove('full', use) < 0
    return mayHelp && nowMs >= this.#dueMs.full ? 'full' : undefined
  }
}
