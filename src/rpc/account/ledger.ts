/**
 * The totals of the client account, and the levels at which it acts. Charges only say who holds the
 * memory. The gauge says how much is free, so keys, caches and garbage count without a charge.
 *
 *     free memory, in steps of 1/32 of the limit
 *     2     the largest client gets no new connection, stream or watch
 *     1.5   its new calls are refused
 *     1     its work waits, and it is disconnected if that cannot help
 *     0.5   the work of all clients waits
 *     0     all new connections are refused
 */

export const LEVELS = { lasting: 2, call: 1.5, work: 1, reserve: 0.5, last: 0 } as const
export type Level = keyof typeof LEVELS

export const STEP_SHARE = 1 / 32

/** The gauge is read again once this share of the free memory has been charged. */
const SAMPLE = { share: 1 / 64, bytesMin: 64 * 1024 }

/** The bytes that the process can safely add. They are negative beyond that point. */
export interface FreeMemory {
  readonly forClients: number
  /** Keys cannot use the memory that glibc has kept. V8's limit applies to them separately. */
  readonly forKeys: number
}

export interface MemoryGauge {
  read(connections: number): FreeMemory
  /** Resolves after a full garbage collection. */
  collect(): Promise<unknown>
  /** Returns freed memory to the system, if that is worth a pause. */
  trim?(): void
}

export interface AccountLimits {
  /** The memory that is really there, whatever the budget. */
  readonly limitBytes: number
  /** The budget's part for the work of all clients. */
  readonly workBytes: number
}

export class MemoryLedger {
  readonly stepBytes: number
  /** All charges. */
  bytes = 0
  /** The part that drains by itself while clients read and send: responses, events and uploads. */
  workBytes = 0
  /** The memory that admitted work has yet to allocate, so that the gauge does not show it. */
  promisedBytes = 0
  /** The charges of the largest client. It may be too high until the next tick. */
  largestBytes = 0
  connections = 0
  /** Whether some work has found no room since the last tick. */
  hasDenied = false
  /** The most that clients could have held since the last collection. */
  peakCapacityBytes = 0
  /** The bytes that keys could add if there were no clients, at the last reading of the gauge. */
  roomForKeys = Infinity
  readonly #limits: AccountLimits
  readonly #gauge: MemoryGauge | undefined
  readonly #waiting = new Set<() => boolean>()
  #sampledBytes = 0
  #bytesUntilSample = 0

  /** Without a gauge, as in an embedded server, only the charges count toward the limit. */
  constructor(limits: AccountLimits, gauge?: MemoryGauge) {
    this.#limits = limits
    this.#gauge = gauge
    this.stepBytes = limits.limitBytes * STEP_SHARE
  }

  /** Clients always get a little, or nobody could delete the keys that fill a member. */
  get freeBytes(): number {
    if (this.#gauge === undefined) return this.#limits.limitBytes - this.bytes
    if (this.#bytesUntilSample <= 0) {
      const { forClients, forKeys } = this.#gauge.read(this.connections)
      this.#sampledBytes = forClients
      this.roomForKeys = forKeys + this.bytes
      this.#bytesUntilSample = Math.max(this.#sampledBytes * SAMPLE.share, SAMPLE.bytesMin)
    }
    return Math.max(this.#sampledBytes, 3 * this.stepBytes - 2 * this.bytes)
  }

  /**
   * The room for more work. Each queue grows only while it holds less than some part of this, so the
   * queues need no shares of their own, and none can starve the others.
   */
  get spareBytes(): number {
    const { workBytes } = this.#limits
    return Math.min(Math.max(workBytes - this.workBytes, workBytes / 4), this.roomAbove('work'))
  }

  get capacityBytes(): number {
    return this.freeBytes + this.bytes
  }

  /** Memory that is neither free nor charged may be garbage, for which no client should pay. */
  get mayHaveGarbage(): boolean {
    return this.capacityBytes < this.peakCapacityBytes - this.stepBytes / 2
  }

  /** Returns the bytes that new work may take until `level` is reached. */
  roomAbove(level: Level): number {
    return this.freeBytes - this.promisedBytes - LEVELS[level] * this.stepBytes
  }

  /** Returns the bytes that would still be missing at `level` once some work has drained. */
  shortfallAt(level: Level): number {
    const drainingBytes = level === 'last' ? 0 : Math.min(this.workBytes, this.stepBytes)
    return LEVELS[level] * this.stepBytes - this.freeBytes - drainingBytes
  }

  /** Brings the next reading of the gauge closer. */
  onAllocated(bytes: number): void {
    if (bytes > 0) this.#bytesUntilSample -= bytes
  }

  /** Charges work that belongs to no single client, because many receive the same bytes. */
  chargeShared(bytes: number): void {
    this.bytes += bytes
    this.workBytes += bytes
    this.onAllocated(bytes)
  }

  /** Calls `attempt` whenever there may be new room, until it returns true. */
  retry(attempt: () => boolean): void {
    this.#waiting.add(attempt)
  }

  /** Reads the gauge again, and lets the waiting work try in its order of arrival. */
  refresh(): void {
    this.#bytesUntilSample = 0
    this.peakCapacityBytes = Math.max(this.peakCapacityBytes, this.capacityBytes)
    for (const attempt of [...this.#waiting]) {
      this.#waiting.delete(attempt)
      if (!attempt()) this.#waiting.add(attempt)
    }
  }
}
