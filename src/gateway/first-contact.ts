/**
 * The check `peers`: a member that has just started has reached every other voter. Two members with
 * new addresses may both serve through a third while DNS still hides them from each other. If they
 * counted as ready, a rollout or a drain would stop the third.
 */

import type { MemberView } from '../server/member-view.ts'

/** Outlasts a DNS cache of 30 s and one more dial. A voter that is still missing then is down. */
const PATIENCE_MS = 45_000

type View = Pick<MemberView, 'applier' | 'raftNode' | 'peers' | 'clock'>

export class FirstContact {
  readonly #view: View
  #deadlineMs: number

  constructor(view: View) {
    this.#view = view
    this.#deadlineMs = view.clock.nowMs() + PATIENCE_MS
  }

  /** Returns the reason for a failure. Once the check has passed, it never fails again. */
  check(): string | undefined {
    const { applier, raftNode, peers, clock } = this.#view
    if (clock.nowMs() >= this.#deadlineMs) return undefined
    const self = raftNode.status().id
    if (applier.membership.get(self) === undefined) return 'the members are not known yet'
    const missing = applier.membership.voters
      .filter(({ id }) => id !== self && peers.activeSinceMs(id) === undefined)
      .map(({ id, name }) => name || id)
    if (missing.length > 0) return `no connection yet to ${missing.join(', ')}`
    this.#deadlineMs = -Infinity
    return undefined
  }
}
