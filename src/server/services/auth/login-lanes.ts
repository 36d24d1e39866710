/**
 * Limits concurrent password checks per address. Without it, an attacker could avoid the delay
 * after failures by sending a thousand guesses at once.
 */

import { etcdError } from '../../errors.ts'

/** More than the number of password threads. */
const LANES = 10
/** With a longer queue, clients would time out before they are served. */
const WAITING_MAX = 2000

interface Lanes {
  taken: number
  readonly waiting: (() => void)[]
}

/** Returns a peer's address without its port. */
export function hostOfPeer(peerAddress: string): string {
  return peerAddress.slice(0, peerAddress.lastIndexOf(':'))
}

export class LoginLanes {
  readonly #byAddress = new Map<string, Lanes>()

  /** Runs `work` once the address has a free lane. Rejects if too many are already waiting. */
  async run<Result>(address: string, work: () => Promise<Result>): Promise<Result> {
    await this.#enter(address)
    try {
      return await work()
    } finally {
      this.#leave(address)
    }
  }

  #enter(address: string): Promise<void> | undefined {
    const lanes = this.#byAddress.get(address) ?? { taken: 0, waiting: [] }
    this.#byAddress.set(address, lanes)
    if (lanes.taken < LANES) {
      lanes.taken++
      return undefined
    }
    if (lanes.waiting.length >= WAITING_MAX) throw etcdError('too-many-requests')
    return new Promise((resolve) => void lanes.waiting.push(resolve))
  }

  /** Passes the lane to the next waiter, if there is one. */
  #leave(address: string): void {
    const lanes = this.#byAddress.get(address)
    if (lanes === undefined) return
    const next = lanes.waiting.shift()
    if (next !== undefined) next()
    else if (--lanes.taken === 0) this.#byAddress.delete(address)
  }
}
