/**
 * The addresses of a peer's name that one dial has not reached yet. Node moves on by itself if it
 * cannot connect, but not if the process at an address is frozen, or is another member.
 */

import dns, { type LookupAddress } from 'node:dns'
import type { LookupFunction } from 'node:net'

export class UntriedAddresses {
  #untried: readonly LookupAddress[] | undefined
  #reached: string | undefined

  /** Replaces `dns.lookup` in `connect`. Only the first call asks the resolver. */
  readonly lookup: LookupFunction = (host, options, onFound) => {
    const answer = (found: readonly LookupAddress[]): void => {
      const [{ address, family } = { address: '', family: 0 }] = found
      if (options.all === true) onFound(null, [...found])
      else onFound(null, address, family)
    }
    if (this.#untried !== undefined) return process.nextTick(answer, this.#untried)
    dns.lookup(host, { ...options, all: true }, (error, found) => {
      if (error === null) answer((this.#untried = found))
      else onFound(error, [])
    })
  }

  onConnected(address: string | undefined): void {
    this.#reached = address
  }

  /** Gives up the address that was reached last. Returns whether there was one, and others are left. */
  advance(): boolean {
    const before = this.#untried ?? []
    const left = before.filter(({ address }) => address !== this.#reached)
    this.#untried = left
    return left.length > 0 && left.length < before.length
  }
}
