/**
 * The clients of a standby drill, and the laws that they rely on:
 *
 * - Two clusters never both accept writes, and no lock has two holders.
 * - A standby that differs or lags never looks healthy.
 */

import { k } from '../../server/support/requests.ts'
import type { DrillCluster } from './standby-cluster.ts'
import type { Site } from './standby-ports.ts'

export const TICK_MS = 500
/** The documented minute, and the time between two observations. */
const LAG_MAX_MS = 60_000 + 2 * TICK_MS
const LOCK = 'lock'

export type Law = 'two writers' | 'two holders' | 'looks healthy' | 'mixed histories' | 'stuck'

export class Violation extends Error {
  readonly law: Law

  constructor(law: Law, detail: string) {
    super(`${law}: ${detail}`)
    this.law = law
  }
}

interface Holder {
  lease: bigint
  ttl: number
  cluster: DrillCluster
  /** It acts as the holder until then. */
  untilMs: number
}

export class Laws {
  /** Every cluster that has existed. */
  readonly clusters: DrillCluster[] = []
  readonly counts = new Map<string, number>()
  readonly #site: Site
  /** The source's revisions of the last minute. */
  #heads: { source: DrillCluster; revision: number; users: string; atMs: number }[] = []
  #holders: Holder[] = []
  #leases = 0n

  constructor(site: Site) {
    this.#site = site
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1)
  }

  /** Lets the clients act, and throws a Violation. New clients use `address`. */
  tick(address: DrillCluster): void {
    for (const cluster of this.clusters) cluster.expireLeases()
    this.#observe()
    if (!this.#site.isIdle) {
      this.#write(address)
      this.#lock(address)
    }
    this.#observe()
    if (this.clusters.filter(({ isWritable }) => isWritable).length > 1) {
      throw new Violation('two writers', 'two clusters accept writes')
    }
    this.#checkStandby()
  }

  /** Uses few keys and values, so that two histories often have revisions in common. */
  #write(cluster: DrillCluster): void {
    const { draws } = this.#site
    if (!cluster.isWritable || !draws.chance(0.1)) return
    const key = k(draws.pick(['a', 'b', 'c']))
    if (draws.chance(0.2)) cluster.apply({ case: 'deleteRange', value: { key } })
    else cluster.apply({ case: 'put', value: { key, value: Uint8Array.of(draws.below(2)) } })
  }

  /** A holder stays with the cluster that gave it the lock, for as long as that confirms it. */
  #lock(address: DrillCluster): void {
    const { draws, world } = this.#site
    for (const holder of this.#holders) {
      const { lease, ttl, cluster } = holder
      if (holder.untilMs < world.nowMs) continue
      if (cluster.isWritable && draws.chance(0.05)) {
        holder.untilMs = 0
        cluster.apply({ case: 'leaseRevoke', value: { lease } })
      } else if (cluster.renew(lease)) holder.untilMs = world.nowMs + ttl * 1000
    }
    this.#holders = this.#holders.filter(({ untilMs }) => untilMs > world.nowMs)
    if (!address.isWritable || address.has(LOCK) || !draws.chance(0.1)) return
    if (this.#holders.length > 0) throw new Violation('two holders', 'a held lock was granted')
    const [lease, ttl] = [++this.#leases, draws.pick([5, 20, 60])]
    address.apply({ case: 'leaseGrant', value: { id: lease, ttl } })
    address.apply({ case: 'put', value: { key: k(LOCK), lease } })
    address.renew(lease)
    this.#holders.push({ lease, ttl, cluster: address, untilMs: world.nowMs + ttl * 1000 })
    this.count('lock taken')
  }

  #observe(): void {
    const { source, world } = this.#site
    const { revision, users, serves } = source
    const last = this.#heads.at(-1)
    if (!serves) return
    if (last?.source === source && last.revision === revision && last.users === users) {
      last.atMs = world.nowMs
    } else this.#heads.push({ source, revision, users, atMs: world.nowMs })
  }

  #checkStandby(): void {
    const { standby, world } = this.#site
    if (!standby.applier.standby.isFollowing) return
    const { revision, states, health } = standby
    const isOf = (source: DrillCluster): boolean =>
      source !== standby && source.states.get(revision) === states.get(revision)
    if (!this.clusters.some(isOf)) {
      throw new Violation('mixed histories', `no source ever had the keys of revision ${revision}`)
    }
    if (!standby.serves) return
    this.#heads = this.#heads.filter(({ atMs }) => world.nowMs - atMs <= LAG_MAX_MS)
    const problem = health.figures?.problem
    this.count(problem === undefined ? 'healthy' : 'unhealthy')
    if (problem !== undefined) return
    if (!this.#heads.some((head) => head.revision <= revision && isOf(head.source))) {
      throw new Violation('looks healthy', `revision ${revision} is old, or of another history`)
    }
    if (!this.#heads.some(({ users }) => users === standby.users)) {
      throw new Violation('looks healthy', `the source has other users than ${standby.users}`)
    }
  }
}
