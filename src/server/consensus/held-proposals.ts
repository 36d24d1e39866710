/**
 * The proposals that wait for a leader or a disk. A write never overtakes one of its connection.
 */

import { assert } from '../../base/assert.ts'
import type { Caller } from '../caller.ts'
import { inOrder, type Proposal } from './proposal.ts'

type Connection = Caller['account']

export class HeldProposals {
  readonly #all = new Set<Proposal>()
  readonly #writeCounts = new Map<Connection, number>()
  #bytes = 0

  get bytes(): number {
    return this.#bytes
  }

  add(proposal: Proposal): void {
    this.#all.add(proposal)
    this.#count(proposal, 1)
  }

  delete(proposal: Proposal): void {
    this.#all.delete(proposal)
    this.#count(proposal, -1)
    assert(this.#all.size > 0 || this.#bytes === 0, 'held bytes without a held proposal')
  }

  /** Whether a new proposal must wait behind a held one. */
  blocks({ connection }: Proposal): boolean {
    return this.#writeCounts.has(connection)
  }

  values(): Proposal[] {
    return inOrder([...this.#all])
  }

  /**
   * Yields the proposals by arrival, but skips those behind a write that the loop has left held.
   */
  *unblocked(): Generator<Proposal> {
    const blocked = new Set<Connection>()
    for (const proposal of this.values()) {
      const { connection } = proposal
      if (blocked.has(connection)) continue
      yield proposal
      if (connection !== undefined && this.#all.has(proposal)) blocked.add(connection)
    }
  }

  #count({ connection, data }: Proposal, step: 1 | -1): void {
    this.#bytes += step * data.length
    if (connection === undefined) return
    const count = (this.#writeCounts.get(connection) ?? 0) + step
    if (count === 0) this.#writeCounts.delete(connection)
    else this.#writeCounts.set(connection, count)
  }
}
