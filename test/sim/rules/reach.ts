/**
 * Tells the laws of liveness which members the current faults leave alone. It judges by the faults
 * and by the operator's responses, never by whether the members have managed to connect.
 */

import type { MemberId } from '../../../src/raft/types.ts'
import type { ClientContext } from '../clients/workload.ts'
import type { SimMember } from '../world/member.ts'

interface Configuration {
  readonly applied: number
  readonly voters: readonly MemberId[]
  readonly removed: readonly MemberId[]
}

export class Reach {
  /** The time since which no fault has begun or ended, and no member has started or stopped. */
  unchangedSinceMs = 0
  readonly #context: ClientContext
  #description = ''
  #events = 0
  /** The newest configuration that any member has applied. */
  #newest: Configuration = { applied: -1, voters: [], removed: [] }

  constructor(context: ClientContext) {
    this.#context = context
  }

  /** The members, the voters, and the broken links, for a report. */
  get description(): string {
    return this.#description
  }

  /** Whether a member or a link is broken, or a member is no longer at its first address. */
  get hasFault(): boolean {
    const present = this.#present()
    const isHurt = (one: SimMember): boolean => !one.isSound || one.moves > 0
    return present.some(isHurt) || this.#brokenLinks().length > 0
  }

  /** Call this often. `events` counts the faults that have begun or ended. */
  update(events: number): void {
    for (const { status, applier } of this.#context.members) {
      if (status === undefined || status.applied <= this.#newest.applied) continue
      const removed = applier?.membership.removedIds ?? []
      this.#newest = { applied: status.applied, voters: status.voters, removed }
    }
    const description = this.#describe()
    if (description === this.#description && events === this.#events) return
    this.#description = description
    this.#events = events
    this.unchangedSinceMs = this.#context.env.world.nowMs
  }

  untouchedVoters(): SimMember[] {
    const { voters } = this.#newest
    return this.#present().filter((one) => voters.includes(one.id) && this.reachesMajority(one))
  }

  hasRemoved({ id }: SimMember): boolean {
    return this.#newest.removed.includes(id)
  }

  /**
   * Whether the member is linked to a working majority, and to every member that could go on
   * leading. A leader that only this member cannot reach has no reason to step down.
   */
  reachesMajority(member: SimMember): boolean {
    if (!this.#isWhole(member)) return false
    const others = this.#present().filter((one) => one !== member && one.isRunning)
    const unreached = others.filter((one) => !this.#areLinked(member, one))
    if (unreached.some((one) => this.#mayLead(one))) return false
    // A follower may need a snapshot, which only its leader can send.
    const { network } = this.#context.env
    if (others.some((one) => one.isLeader && network.isDropping(one.id, 'snapshots'))) return false
    const reached = others.filter((one) => this.#isWhole(one) && !unreached.includes(one))
    return subsetsOf(reached).some((group) => this.#isWorkingMajority([member, ...group]))
  }

  #isWorkingMajority(group: readonly SimMember[]): boolean {
    if (!group.every((one) => group.every((other) => this.#areLinked(one, other)))) return false
    const views = group.flatMap(({ status }) => (status === undefined ? [] : [status.voters]))
    const needed = [this.#newest.voters, ...views.filter((view) => !this.#isSuperseded(view))]
    return needed.every((voters) => isMajority(group, voters))
  }

  /**
   * Until the operator has the response to a change, a member may still need the old voters. It may
   * not need one that has left by itself. A new member has no voters of its own yet.
   */
  #isSuperseded(view: readonly MemberId[]): boolean {
    const { voters } = this.#newest
    if (view.length === 0) return true
    return this.#context.members.every(({ id, acknowledged, hasSeenRemoval }) => {
      if (view.includes(id) === voters.includes(id)) return true
      return voters.includes(id)
        ? acknowledged === 'voter'
        : acknowledged === 'removed' || hasSeenRemoval
    })
  }

  #mayLead(member: SimMember): boolean {
    const linked = this.#present().filter((one) => one.isRunning && this.#areLinked(member, one))
    return !member.isPaused && isMajority(linked, member.status?.voters ?? [])
  }

  #isWhole(member: SimMember): boolean {
    return member.isSound && this.#context.env.network.isCalmFor(member.id)
  }

  /** Whether packets pass both ways, and the cluster or one of the two knows where the other is. */
  #areLinked(one: SimMember, other: SimMember): boolean {
    if (one === other) return true
    if (!this.#context.env.network.passes(one.id, other.id)) return false
    return (one.isRegistered && other.isRegistered) || one.knows(other) || other.knows(one)
  }

  #present(): SimMember[] {
    return this.#context.members.filter(({ state }) => state !== 'gone')
  }

  #brokenLinks(): string[] {
    const present = this.#present()
    return present.flatMap((one, i) =>
      present
        .slice(i + 1)
        .filter((other) => !this.#areLinked(one, other))
        .map((other) => `${one.name}-${other.name}`),
    )
  }

  #describe(): string {
    const { voters } = this.#newest
    const members = this.#present().map((one) => {
      const role = voters.includes(one.id) ? 'voter' : 'no voter'
      const state = one.isRunning ? (this.#isWhole(one) ? 'sound' : 'hurt') : 'down'
      return `${one.owner?.name ?? one.name}: ${role}, ${state}`
    })
    return [...members, `broken links: ${this.#brokenLinks().join(' ') || 'none'}`].join('; ')
  }
}

function isMajority(group: readonly SimMember[], voters: readonly MemberId[]): boolean {
  return 2 * group.filter(({ id }) => voters.includes(id)).length > voters.length
}

function subsetsOf<Item>(items: readonly Item[]): Item[][] {
  return items.reduce<Item[][]>(
    (subsets, item) => [...subsets, ...subsets.map((subset) => [...subset, item])],
    [[]],
  )
}
