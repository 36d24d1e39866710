/**
 * The ledger of what clients make a member hold. It is a tree of balances, and each is the sum of those below it:
 *
 *     member ─┬─ name ─┬─ address ─┬─ connection
 *             └─ …     └─ …        └─ …
 *
 * Charges only say who holds the memory. The sampler says how much is free.
 */

import { assert, failStop } from '../base/assert.ts'

/**
 * - `held`: stays as long as the client wants: connections, calls, streams and watches
 * - `work`: drains once the member gets to it: queued events, running reads and writes
 * - `transfer`: drains once the client gets to it: unread responses, and requests that are arriving
 * - `expected`: what admitted work has yet to allocate, so that no sample shows it
 * - `leases`: counts toward the limit for keys
 */
export type Charge = 'held' | 'work' | 'transfer' | 'expected' | 'leases'
/** A balance counts these besides its bytes. */
type Tally = 'connections' | 'watches'

const COLUMNS = {
  held: 0,
  work: 1,
  transfer: 2,
  expected: 3,
  leases: 4,
  connections: 5,
  watches: 6,
} as const

/** An array is faster to index than an object, and every call is charged several times. */
type Row = [number, number, number, number, number, number, number]
type Column = (typeof COLUMNS)[Charge | Tally]

export class Balance {
  #parent: Balance | undefined
  /** The balances below this one that are not empty. */
  #parts: Set<Balance> | undefined
  readonly #bytes: Row = [0, 0, 0, 0, 0, 0, 0]
  readonly #baseline: Row = [0, 0, 0, 0, 0, 0, 0]
  #totalBytes = 0

  constructor(parent?: Balance) {
    this.#parent = parent
  }

  get isEmpty(): boolean {
    return this.#totalBytes === 0
  }

  /** The memory that is allocated for work and transfers. */
  get drainingBytes(): number {
    return this.#bytes[COLUMNS.work] + this.#bytes[COLUMNS.transfer]
  }

  /** All allocated memory, except that of leases. */
  get allocatedBytes(): number {
    return this.#bytes[COLUMNS.held] + this.drainingBytes
  }

  bytesOf(charge: Charge): number {
    return this.#bytes[COLUMNS[charge]]
  }

  countOf(tally: Tally): number {
    return this.#bytes[COLUMNS[tally]]
  }

  count(tally: Tally, change: 1 | -1): void {
    failStop('the ledger', () => this.#post(COLUMNS[tally], change, 0))
  }

  reserve(charge: Charge, bytes: number): void {
    assert(bytes >= 0, 'a reservation is not negative')
    failStop('the ledger', () => this.#post(COLUMNS[charge], bytes, 0))
  }

  release(charge: Charge, bytes: number): void {
    const column = COLUMNS[charge]
    assert(bytes >= 0 && bytes <= this.#bytes[column], 'a balance releases only what it holds')
    failStop('the ledger', () => this.#post(column, -bytes, 0))
  }

  /** Makes the present charges, here and below, the baseline from which growth is measured. */
  markBaseline(charge: Charge): void {
    this.#baseline[COLUMNS[charge]] = this.bytesOf(charge)
    for (const part of this.#parts ?? []) part.markBaseline(charge)
  }

  /** Negative if the balance has shrunk since its baseline. */
  growthOf(charge: Charge): number {
    return this.bytesOf(charge) - this.#baseline[COLUMNS[charge]]
  }

  /** Adds up the growth of this balance and those above it, except for the member's. */
  growthAlongPath(charge: Charge): number {
    if (this.#parent === undefined) return 0
    return Math.max(0, this.growthOf(charge)) + this.#parent.growthAlongPath(charge)
  }

  /** Lowers the baselines above, so that a release of all that this balance holds frees no room to grow. */
  writeOff(): void {
    if (this.#parent !== undefined) this.#parent.#post(COLUMNS.held, 0, -this.bytesOf('held'))
  }

  /** The charges move along, and count as growth there only if they did here. */
  moveTo(parent: Balance): void {
    const bytes: Row = [...this.#bytes]
    const baseline: Row = [...this.#baseline]
    failStop('the ledger', () => {
      for (const column of Object.values(COLUMNS))
        this.#post(column, -bytes[column], -baseline[column])
      this.#parent = parent
      for (const column of Object.values(COLUMNS))
        this.#post(column, bytes[column], baseline[column])
    })
  }

  /** Checks this balance and those below it. A lease is charged to an address, so it has no part. */
  assertSums(): void {
    if (this.#parts === undefined) return
    for (const part of this.#parts) part.assertSums()
    for (const column of Object.values(COLUMNS)) {
      let rest = this.#bytes[column]
      for (const part of this.#parts) rest -= part.#bytes[column]
      const isSum = column === COLUMNS.leases ? rest >= 0 : rest === 0
      assert(isSum, 'a balance is the sum of its parts', { column, rest })
    }
  }

  #post(column: Column, bytes: number, baselineBytes: number): void {
    const wasEmpty = this.isEmpty
    this.#bytes[column] += bytes
    this.#totalBytes += bytes
    if (baselineBytes !== 0) this.#baseline[column] += baselineBytes
    if (this.isEmpty) this.#baseline.fill(0)
    if (this.#parent === undefined) return
    this.#parent.#post(column, bytes, baselineBytes)
    if (wasEmpty === this.isEmpty) return
    const parts = (this.#parent.#parts ??= new Set())
    if (wasEmpty) parts.add(this)
    else parts.delete(this)
  }
}
