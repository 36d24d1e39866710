/**
 * Generates lease ids for clients that do not choose one. The layout is etcd's:
 *
 *     | 15 bits of the member id | 40 bits of wall milliseconds at start | 8 bits |
 *
 * Ids count up from there, so the low bits overflow into the time. They are always positive. A
 * collision between members or runs is unlikely but possible, so the caller checks that an id is
 * free.
 */

const TIME_MASK = (1n << 40n) - 1n
const COUNTER_MASK = (1n << 48n) - 1n

export class LeaseIds {
  readonly #prefix: bigint
  #counter: bigint

  /** `memberId` is 16 hex digits. */
  constructor(memberId: string, wallMs: number) {
    this.#prefix = (BigInt(`0x${memberId}`) & 0x7fffn) << 48n
    this.#counter = (BigInt(Math.trunc(wallMs)) & TIME_MASK) << 8n
  }

  next(): bigint {
    this.#counter = (this.#counter + 1n) & COUNTER_MASK
    const id = this.#prefix | this.#counter
    return id === 0n ? this.next() : id
  }
}
