/** Waits for a cluster to recover: one leader, all others following, and finally equal state. */

import type { Faults } from '../faults/faults.ts'
import type { SimMember } from '../world/member.ts'
import type { SimWatcher } from '../clients/watcher.ts'
import type { ClientContext } from '../clients/workload.ts'

const SETTLE_MS = 60_000
const POLL_MS = 100
/** The cluster counts as recovered after this long without a change. */
const STABLE_MS = 3000

export class Recovery {
  readonly #context: ClientContext
  readonly #faults: Faults
  readonly #watchers: readonly SimWatcher[]

  constructor(context: ClientContext, faults: Faults, watchers: readonly SimWatcher[]) {
    this.#context = context
    this.#faults = faults
    this.#watchers = watchers
  }

  /** Waits until there has been one leader, with all others up and following, for a while. */
  async settle(): Promise<boolean> {
    const world = this.#context.env.world
    const deadlineMs = world.nowMs + SETTLE_MS
    let wellSinceMs: number | undefined
    let state = ''
    while (world.nowMs < deadlineMs) {
      const before = state
      state = this.#whyNotRecovered() ?? `term ${this.#leaderTerm()}`
      if (!state.startsWith('term') || state !== before) wellSinceMs = world.nowMs
      if (wellSinceMs !== undefined && world.nowMs - wellSinceMs >= STABLE_MS) return true
      await this.#faults.reconcile()
      await world.sleep(POLL_MS)
    }
    const sentence = `the cluster did not recover in ${SETTLE_MS / 1000} s: ${state}`
    this.#context.env.report('not-live', [sentence, ...this.#progressLines()].join('\n'))
    return false
  }

  /** Describes each member's progress for a failure message. */
  #progressLines(): string[] {
    const members = this.activeMembers()
    const leader = members.find(({ isLeader }) => isLeader)
    return members.map(({ id, name, state, status, peerUrl }) => {
      const { term, role, commit, applied, lastIndex, durable } = status ?? {}
      const seen = leader?.status?.progress.get(id)
      const recorded = leader?.applier?.membership.get(id)?.peerUrls
      return `${name} ${state} at ${peerUrl}: ${JSON.stringify({ term, role, commit, applied, lastIndex, durable })}, as its leader sees it: ${JSON.stringify({ recorded, ...seen })}`
    })
  }

  #leaderTerm(): number | undefined {
    return this.activeMembers().find(({ isLeader }) => isLeader)?.status?.term
  }

  /** Returns the current and future members. */
  activeMembers(): SimMember[] {
    return this.#context.members.filter(({ state }) => state !== 'gone')
  }

  /** Returns the reason why the cluster has not recovered yet. */
  #whyNotRecovered(): string | undefined {
    if (this.#faults.pendingCount > 0) return 'a membership change is pending'
    const members = this.activeMembers()
    const down = members.find(({ state }) => state !== 'up')
    if (down !== undefined) return `${down.name} is ${down.state}`
    const leaders = members.filter(({ isLeader }) => isLeader)
    const [leader] = leaders
    const status = leader?.status
    if (leaders.length !== 1 || status === undefined) return `${leaders.length} members lead`
    const known = new Set([...status.voters, ...status.learners])
    const stranger = members.find(({ id }) => !known.has(id))
    if (stranger !== undefined) return `${stranger.name} has not learned of its removal`
    const { length: lost } = this.#context.members.filter(({ isAbandoned }) => isAbandoned)
    if (known.size !== members.length + lost) return 'a member of the cluster is not running'
    const late = members.find(
      (member) =>
        member.status?.leader !== leader?.id || (member.status?.applied ?? 0) + 50 < status.commit,
    )
    return late === undefined ? undefined : `${late.name} has not caught up`
  }

  /** Waits until all members have applied the same entries and notified their watches. */
  async converge(): Promise<boolean> {
    const world = this.#context.env.world
    const deadlineMs = world.nowMs + SETTLE_MS
    let missing: string | undefined
    while (world.nowMs < deadlineMs) {
      missing = this.#whyNotRecovered() ?? this.#behind()
      if (missing === undefined) return true
      await world.sleep(POLL_MS)
    }
    this.#context.env.report('not-live', `${missing} after ${SETTLE_MS / 1000} s without faults`)
    return false
  }

  #behind(): string | undefined {
    const statuses = this.activeMembers().map(({ status }) => status)
    const applied = new Set(statuses.map((status) => status?.applied))
    if (applied.size > 1) return `members have applied up to ${[...applied].join(', ')}`
    const [first] = statuses
    if (first?.commit !== first?.applied) return 'some entries are not applied'
    const closed = this.#watchers.find((watcher) => !watcher.isOpen && watcher.mayOpen)
    if (closed !== undefined) return 'a watch is not open'
    return this.#watchers.map(({ owed }) => owed).find((owed) => owed !== undefined)
  }
}
