/**
 * Lowers the limit for keys to the memory that the process really has for them. The budget's sum assumes that
 * caches and garbage give way to keys. But glibc keeps what they once took, and V8's heap cannot use it.
 */

/** The limit never falls below this share, so that a shortage with other causes raises no alarm. */
const SHARE_MIN = 3 / 4
/** Readings are averaged over about this long, because garbage and bursts pass. */
const SMOOTHING_MS = 3000

/** A checkpoint copies each lease about ten times, too briefly for the average to show. */
const CHECKPOINT_LEASE_BYTES = 250
/** The gauge's own margin covers a checkpoint of up to this share of the budget for keys. */
const COVERED_SHARE = 1 / 12

export class KeyRoom {
  readonly #coveredBytes: number
  #bytes: number

  constructor(budgetBytes: number) {
    this.#coveredBytes = budgetBytes * COVERED_SHARE
    this.#bytes = budgetBytes
  }

  /** Returns the part of `limitBytes` that fits. */
  limit(limitBytes: number): number {
    return Math.floor(Math.min(limitBytes, Math.max(this.#bytes, limitBytes * SHARE_MIN)))
  }

  /**
   * `availableBytes` is the memory that keys use, plus the memory that is free. That sum stays level while
   * keys grow, so its average does not lag behind them.
   */
  tick(availableBytes: number, leaseCount: number, afterMs: number): void {
    if (availableBytes === Infinity) return
    const checkpointBytes = Math.max(0, leaseCount * CHECKPOINT_LEASE_BYTES - this.#coveredBytes)
    const weight = Math.min(1, afterMs / SMOOTHING_MS)
    this.#bytes += weight * (availableBytes - checkpointBytes - this.#bytes)
  }
}
