/** All members of a world together: one is a server of its own, several are a cluster. */

import { NO_MEMBER } from '../raft/types.ts'
import type { AutoCompaction } from '../config/retention.ts'
import { delay } from '../server/turn.ts'
import type { EmbeddedMember } from './member.ts'
import type { World } from './world.ts'

/** Between two looks at whether something has come about. */
const POLL_MS = 2
const HOUR_MS = 60 * 60 * 1000
/** The periodic compaction looks ten times in each interval, and an interval is an hour at most. */
const LOOKS_PER_INTERVAL = 10

export class Members {
  readonly #members: readonly EmbeddedMember[]
  readonly #world: World
  readonly #compaction: AutoCompaction | undefined

  constructor(
    members: readonly EmbeddedMember[],
    world: World,
    compaction: AutoCompaction | undefined,
  ) {
    this.#members = members
    this.#world = world
    this.#compaction = compaction
  }

  /** When one of them does not start, none does; the signal ends a start that is under way. */
  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    const onAbort = (): void => void this.stop()
    signal?.addEventListener('abort', onAbort)
    try {
      await Promise.all(this.#members.map((member) => member.start()))
    } catch (error) {
      await this.stop()
      throw error
    } finally {
      signal?.removeEventListener('abort', onAbort)
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.stop(false)))
  }

  /** All begin anew, at the same addresses. */
  async clear(): Promise<void> {
    this.heal()
    await Promise.all(this.#members.map((member) => member.wipe()))
    await this.start()
  }

  /** Resolves when what ends in this time has ended. */
  async advance(ms: number): Promise<void> {
    if (!(ms >= 0 && ms < Infinity)) throw new RangeError(`time cannot move by ${ms} ms`)
    const stepMs = this.#stepMs(ms)
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      this.#world.moveClock(Math.min(stepMs, leftMs))
      await this.#settled()
    }
  }

  /** Resolves with the member that leads those that make a majority and reach it. */
  async leader(): Promise<EmbeddedMember> {
    for (;;) {
      const leader = this.#members.find((member) => this.#leads(member))
      if (leader !== undefined) return leader
      await delay(POLL_MS)
    }
  }

  /** Members of different groups do not reach each other; those in none are one more group. */
  partition(groups: readonly (readonly EmbeddedMember[])[]): void {
    const groupOf = (member: EmbeddedMember): number =>
      groups.findIndex((group) => group.includes(member))
    for (const from of this.#members) {
      for (const to of this.#members) {
        if (groupOf(from) === groupOf(to)) this.#world.network.heal(from.id, to.id)
        else this.#world.network.cut(from.id, to.id)
      }
    }
  }

  heal(): void {
    this.partition([])
  }

  #leads(member: EmbeddedMember): boolean {
    if (!member.isAwake || member.id === NO_MEMBER || member.leader !== member.id) return false
    const followers = this.#members.filter(
      (other) =>
        other !== member &&
        other.isAwake &&
        other.leader === member.id &&
        this.#world.isConnected(member.id, other.id),
    )
    return 2 * (followers.length + 1) > this.#members.length
  }

  /** Every member has looked at its clock, and what had expired is gone. */
  async #settled(): Promise<void> {
    const seen = this.#members.map(({ ticks }) => ticks)
    const isBehind = (member: EmbeddedMember, i: number): boolean =>
      member.isAwake && (member.ticks < (seen[i] ?? 0) + 2 || member.hasExpiredLeases)
    while (this.#members.some(isBehind)) await delay(POLL_MS)
  }

  /** History is compacted by what was there at each look: a single jump would skip them. */
  #stepMs(ms: number): number {
    if (this.#compaction?.mode !== 'periodic') return ms
    const { retentionMs } = this.#compaction
    const lookMs = Math.min(retentionMs, HOUR_MS) / LOOKS_PER_INTERVAL
    return Math.max(lookMs, (ms * lookMs) / (4 * retentionMs))
  }
}
