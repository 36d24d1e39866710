/**
 * A map from integers to short-lived objects, such as calls in flight and open streams.
 *
 * A Map is slow here: when it is resized, its old table keeps pointing to the new one. Once one
 * table is in the old generation, it keeps all later tables and their entries alive until a full
 * GC. Passing objects through a Map, 256 at a time, takes 97 ns each in a fresh process and 880 ns
 * later; here it takes 15 ns.
 *
 * It uses open addressing with linear probing. Deletion shifts later entries back (Knuth 6.4,
 * algorithm R), so a search can stop at the first free slot. Deletion scans the whole cluster and
 * keys are often consecutive, so Fibonacci hashing spreads them out. Without it, a deletion takes
 * 270 ns among 256 entries and 6 µs among 5,000.
 *
 * Invariant: at least half of the slots are free, and there is no free slot between a key's home
 * slot and its actual one.
 */

/** A power of two. */
const SLOTS_MIN = 16
/** 2^32 divided by the golden ratio. Its multiples are spread evenly modulo 2^32. */
const SPREAD = 0x9e3779b1

export class NumberMap<Value extends object> {
  #keys: number[]
  /** undefined in a free slot. */
  #values: (Value | undefined)[]
  #size: number

  constructor() {
    this.#keys = Array.from({ length: SLOTS_MIN }, () => 0)
    this.#values = Array.from({ length: SLOTS_MIN })
    this.#size = 0
  }

  get size(): number {
    return this.#size
  }

  get(key: number): Value | undefined {
    return this.#values[this.#slotOf(key)]
  }

  set(key: number, value: Value): void {
    let slot = this.#slotOf(key)
    if (this.#values[slot] === undefined) {
      if (++this.#size * 2 > this.#keys.length) {
        this.#grow()
        slot = this.#slotOf(key)
      }
      this.#keys[slot] = key
    }
    this.#values[slot] = value
  }

  /** Returns the removed value. */
  delete(key: number): Value | undefined {
    const slot = this.#slotOf(key)
    const value = this.#values[slot]
    if (value === undefined) return undefined
    this.#size--
    this.#close(slot)
    return value
  }

  /** The order is unspecified. */
  values(): Value[] {
    return this.#values.filter((value) => value !== undefined)
  }

  /** Returns the key's slot, or the free slot where it would go. */
  #slotOf(key: number): number {
    const mask = this.#keys.length - 1
    let slot = homeOf(key, mask)
    while (this.#values[slot] !== undefined && this.#keys[slot] !== key) slot = (slot + 1) & mask
    return slot
  }

  /** Frees the slot, shifting back the entries that a gap would make unreachable. */
  #close(slot: number): void {
    const keys = this.#keys
    const values = this.#values
    const mask = keys.length - 1
    let hole = slot
    for (let at = (hole + 1) & mask; values[at] !== undefined; at = (at + 1) & mask) {
      const fromHome = (at - homeOf(keys[at]!, mask)) & mask
      if (fromHome < ((at - hole) & mask)) continue
      keys[hole] = keys[at]!
      values[hole] = values[at]
      hole = at
    }
    values[hole] = undefined
  }

  #grow(): void {
    const keys = this.#keys
    const values = this.#values
    this.#keys = Array.from({ length: 2 * keys.length }, () => 0)
    this.#values = Array.from({ length: 2 * keys.length })
    for (let at = 0; at < keys.length; at++) {
      const value = values[at]
      if (value === undefined) continue
      const slot = this.#slotOf(keys[at]!)
      this.#keys[slot] = keys[at]!
      this.#values[slot] = value
    }
  }
}

/** Takes as many upper bits of the product as a slot number has. */
function homeOf(key: number, mask: number): number {
  return Math.imul(key, SPREAD) >>> Math.clz32(mask)
}
