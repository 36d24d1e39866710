/**
 * Passes the other members' messages to Raft, as fast as this member can store and apply them.
 *
 * While the state disk's backlog is full, a leader refuses forwarded proposals and a follower holds
 * back its leader's entries. So does a follower whose log stalls, or its responses would pile up,
 * and one whose CPU applies entries more slowly than they arrive.
 */

import { decodeConfChange } from '../../codec/generated/quoratepb.ts'
import type { RawNode } from '../../raft/raw-node.ts'
import { NO_MEMBER, type Message, type MsgApp, type MsgProp } from '../../raft/types.ts'
import { HeldAppends } from './held-appends.ts'
import type { StateBacklog } from './state-backlog.ts'

export type IntakeBacklog = Pick<
  StateBacklog,
  'limit' | 'room' | 'isPressed' | 'hasRoomFor' | 'isOverrun'
>

export class MessageIntake {
  readonly #raw: RawNode
  readonly #backlog: IntakeBacklog
  readonly #isLogStalled: () => boolean
  readonly #heldAppends: HeldAppends

  constructor(raw: RawNode, backlog: IntakeBacklog, isLogStalled: () => boolean) {
    this.#raw = raw
    this.#backlog = backlog
    this.#isLogStalled = isLogStalled
    this.#heldAppends = new HeldAppends(backlog.limit)
  }

  get isHolding(): boolean {
    return !this.#heldAppends.isEmpty
  }

  step(message: Message): void {
    if (message.type === 'MsgApp' && this.#mustHold(message)) {
      this.#heldAppends.add(message)
    } else if (message.type === 'MsgProp' && this.#mustRefuse(message)) {
      this.#raw.refuseProposals(message)
    } else {
      this.#raw.step(message)
    }
  }

  /** Lets Raft take and apply as much as there is room for. */
  advance(isLeader: boolean): void {
    const backlog = this.#backlog
    this.#raw.delayApply(backlog.isOverrun(isLeader))
    if (!this.isHolding || this.#isBlocked) return
    this.#heldAppends.dropBefore(this.#raw.term)
    // Each message restarts the election timer, which would hide the loss of the leader.
    if (this.#raw.leader === NO_MEMBER || this.#raw.isLeaderSilent) return
    for (const message of this.#heldAppends.take(backlog.room)) this.#raw.step(message)
  }

  /** Uncommitted entries alone never block, because their commit may need further entries. */
  get #isBlocked(): boolean {
    const raw = this.#raw
    const isApplyBehind = raw.unappliedBytes > 2 * this.#backlog.limit && raw.hasEntriesToApply
    return isApplyBehind || this.#isLogStalled()
  }

  /** A message of an earlier term passes, because it adds nothing and needs a response. */
  #mustHold({ term }: MsgApp): boolean {
    const isWaiting = this.isHolding || this.#backlog.isPressed || this.#isBlocked
    return isWaiting && term >= this.#raw.term
  }

  /** A membership change needs no room, so that an operator can replace the member. */
  #mustRefuse({ entries }: MsgProp): boolean {
    if (entries[0]?.type === 'EntryConfChange') return this.#hasStaleCheck(entries[0].data)
    return !this.#backlog.hasRoomFor(entries.reduce((sum, { data }) => sum + data.length, 0))
  }

  /**
   * Whether the voters have changed since the proposer checked the quorum. It checks again after a
   * refusal. Releases up to 0.8.0 name no voters.
   */
  #hasStaleCheck(confChange: Uint8Array): boolean {
    const { checkedVoters } = decodeConfChange(confChange)
    const voters = this.#raw.status().voters.toSorted()
    return checkedVoters.length > 0 && checkedVoters.join() !== voters.join()
  }
}
