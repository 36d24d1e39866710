/** Finds out which other members are left, before --force-new-cluster removes them. */

import { haveCommonUrl } from '../../base/address.ts'
import type { MemberId } from '../../raft/types.ts'
import type { ClusterMember, Membership } from '../apply/membership.ts'
import { hasStarted, type QueryCluster, type RemoteCluster } from './origin.ts'

export type Attendance =
  | { readonly type: 'nobody' }
  /** A majority is left, or another member has continued without this one. */
  | { readonly type: 'cluster' }
  | { readonly type: 'some'; readonly running: ClusterMember }

export interface RollCallPorts {
  /** Without it, nobody is found. */
  readonly query?: QueryCluster
  /** Waits between two rounds. */
  readonly pause?: () => Promise<void>
  /** This member's peer URLs according to its settings. */
  readonly peerUrls?: readonly string[]
}

const QUERY_TIMEOUT_MS = 1000

export class RollCall {
  readonly #self: MemberId
  readonly #membership: Membership
  readonly #ports: RollCallPorts
  readonly #answers = new Map<MemberId, RemoteCluster>()

  constructor(self: MemberId, membership: Membership, ports: RollCallPorts) {
    this.#self = self
    this.#membership = membership
    this.#ports = ports
  }

  /** Asks up to `rounds` times. A member that has answered once counts as running. */
  async take(rounds: number): Promise<Attendance> {
    const others = this.#membership.members.filter(({ id }) => id !== this.#self)
    for (let round = 0; round < rounds; round++) {
      if (round > 0) await this.#ports.pause?.()
      await Promise.all(others.map((member) => this.#ask(member)))
      if (this.#isRemoved() || this.#hasMajority()) return { type: 'cluster' }
    }
    const running = others.find(({ id }) => this.#answers.has(id))
    return running === undefined ? { type: 'nobody' } : { type: 'some', running }
  }

  async #ask({ id, peerUrls }: ClusterMember): Promise<void> {
    const asked = peerUrls.map(async (url) => this.#ports.query?.(url, QUERY_TIMEOUT_MS))
    for (const answer of await Promise.all(asked)) {
      if (answer?.ok !== true || answer.cluster.clusterId !== this.#membership.clusterId) continue
      // A member that waits without data cannot help a cluster that has started.
      if (hasStarted(this.#membership) && !hasStarted(answer.cluster)) continue
      this.#answers.set(id, answer.cluster)
    }
  }

  #isRemoved(): boolean {
    return [...this.#answers.values()].some(({ removed = [] }) => removed.includes(this.#self))
  }

  #hasMajority(): boolean {
    // At another address, this may be a copy of the member, which must stay out of the cluster.
    const listed = this.#membership.get(this.#self)?.peerUrls ?? []
    if (this.#answers.size === 0 || !haveCommonUrl(listed, this.#ports.peerUrls ?? [])) return false
    const { voters } = this.#membership
    const present = voters.filter(({ id }) => id === this.#self || this.#answers.has(id))
    return present.length * 2 > voters.length
  }
}
