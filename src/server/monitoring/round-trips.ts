/**
 * The usual round trip to each connected member. It is the median of the latest pings, so that one
 * pause of either member does not count against the network.
 */

import type { MemberId } from '../../raft/types.ts'

const SAMPLES_MAX = 11
const SAMPLES_MIN = 5

export class RoundTrips {
  #samples: ReadonlyMap<MemberId, readonly number[]> = new Map()

  /** In milliseconds. */
  get medians(): [MemberId, number][] {
    return [...this.#samples]
      .filter(([, times]) => times.length >= SAMPLES_MIN)
      .map(([id, times]) => [id, times.toSorted((a, b) => a - b)[times.length >> 1] ?? 0])
  }

  /** Adds the latest time of each connected member, and forgets the other members. */
  sample(latestMs: readonly (readonly [MemberId, number])[]): void {
    this.#samples = new Map(
      latestMs.map(([id, ms]) => [id, [...(this.#samples.get(id) ?? []), ms].slice(-SAMPLES_MAX)]),
    )
  }
}
