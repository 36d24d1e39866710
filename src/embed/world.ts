/**
 * What the servers of one `startServer` or `startCluster` share: the clock that `advance` moves, and
 * the network between members, which can be cut.
 */

import { performance } from 'node:perf_hooks'
import type { Clock } from '../base/ports.ts'
import { MemoryNetwork, type MemoryScheduler, type Way } from '../peer/memory-network.ts'
import type { Transport } from '../peer/ports.ts'
import type { MemberId } from '../raft/types.ts'
import type { QueryCluster } from '../server/bootstrap/origin.ts'
import type { PeerGateway } from '../server/cluster/peer-gateway.ts'
import type { Config } from '../config/config.ts'
import type { Pause } from '../main/pause.ts'
import type { LocalMember } from '../main/surroundings.ts'

export class World {
  /** Leases and history grow old by it; what waits for an answer does not. */
  readonly ageClock: Clock = { nowMs: () => performance.now() + this.#aheadMs }
  readonly network: MemoryNetwork
  readonly #pauses = new Map<MemberId, Pause>()
  readonly #gateways = new Map<string, PeerGateway>()
  #aheadMs = 0

  constructor() {
    const scheduler: MemoryScheduler = {
      nowMs: () => performance.now(),
      schedule: (step, way) => void setImmediate(() => this.#deliver(step, way)),
      after: (delayMs, step) => {
        const timer = setTimeout(step, delayMs).unref()
        return () => clearTimeout(timer)
      },
    }
    this.network = new MemoryNetwork(scheduler)
  }

  /** For all members in the same moment. */
  moveClock(ms: number): void {
    this.#aheadMs += ms
  }

  /** The way of a member to the others. One that is held still gets its messages afterwards. */
  join({ identity, config, gateway }: LocalMember, pause: Pause): Transport {
    this.#pauses.set(identity.memberId, pause)
    for (const { href } of config.initialAdvertisePeerUrls) this.#gateways.set(href, gateway)
    return this.network.join(identity.memberId, gateway)
  }

  /** It runs no more: nobody answers for it. */
  leave(peerUrls: Config['initialAdvertisePeerUrls']): void {
    for (const { href } of peerUrls) this.#gateways.delete(href)
  }

  /** Both ways. */
  isConnected(one: MemberId, other: MemberId): boolean {
    const { network } = this
    return network.open(one, other) !== undefined && network.open(other, one) !== undefined
  }

  /** What `queryCluster` asks over TCP. */
  readonly query: QueryCluster = async (url) => {
    const cluster = this.#gateways.get(url)?.describeCluster()
    return cluster === undefined
      ? { ok: false, reason: 'it has not started' }
      : { ok: true, cluster }
  }

  #deliver(step: () => void, way: Way | undefined): void {
    const pause = way === undefined ? undefined : this.#pauses.get(way.to)
    if (pause === undefined) step()
    else pause.run(step)
  }
}
