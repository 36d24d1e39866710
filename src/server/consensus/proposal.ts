/**
 * A request that this member proposes, from its arrival to its outcome.
 *
 *     offered ─┬─► held ───────► offered again, on a later tick or for a new leader
 *              ├─► forwarded ──► held, if the leader refuses it
 *              └─► appended ─┬─► held, if a new term begins without it
 *                            └─► in-doubt, if a snapshot replaces the log
 *
 * Each of these states ends in `settled`. Only a held proposal is offered again, so none can commit
 * twice.
 */

import { AssertionError } from '../../base/assert.ts'
import { NO_MEMBER, type EntryType } from '../../raft/types.ts'
import type { Caller } from '../caller.ts'
import type { ErrorName, Outcome } from '../errors.ts'

export type ProposalState =
  /** It is being handed to Raft. This state does not outlast the call that sets it. */
  | 'offered'
  /** No log has it in a position that can commit, so it is safe to retry. */
  | 'held'
  /** It was sent to another member, which answers only to refuse it. */
  | 'forwarded'
  /** It is in this member's own log. */
  | 'appended'
  /** It was in this member's log, and the snapshot that replaced the log may contain it. */
  | 'in-doubt'
  /** Its listener has the outcome. */
  | 'settled'

const NEXT_STATES: Record<ProposalState, readonly ProposalState[]> = {
  offered: ['appended', 'forwarded', 'held', 'settled'],
  held: ['offered', 'settled'],
  forwarded: ['settled', 'held'],
  appended: ['settled', 'held', 'in-doubt'],
  'in-doubt': ['settled'],
  settled: [],
}

export type Lane = 'client' | 'upkeep'

export interface OutcomeListener {
  /**
   * Called once: either before `submit` returns, or in the middle of applying a batch of entries.
   * It may send the response, but must not propose or read.
   */
  onOutcome(outcome: Outcome<object>): void
}

/** Checks a proposal against the current state. Returns its data, or the reason to refuse it. */
export type Recheck = () => Uint8Array | ErrorName

export class Proposal {
  readonly requestId: number
  readonly lane: Lane
  readonly caller: Caller
  readonly type: EntryType
  data: Uint8Array
  readonly requestedMs: number
  /** When `data` got its time. */
  stampedMs: number
  /** The time at which Raft accepted it. */
  acceptedMs: number
  /** The term in which Raft accepted it, and the member that it went to. */
  term = 0
  target = NO_MEMBER
  /** When to stop waiting for the member that it went to, which no longer leads. */
  giveUpMs = Infinity
  readonly listener: OutcomeListener
  /** Runs before a held proposal is offered again. */
  recheck: Recheck | undefined
  #state: ProposalState = 'offered'

  constructor(
    requestId: number,
    lane: Lane,
    caller: Caller,
    type: EntryType,
    data: Uint8Array,
    requestedMs: number,
    listener: OutcomeListener,
  ) {
    this.requestId = requestId
    this.lane = lane
    this.caller = caller
    this.type = type
    this.data = data
    this.requestedMs = requestedMs
    this.stampedMs = requestedMs
    this.acceptedMs = requestedMs
    this.listener = listener
  }

  get isClientWrite(): boolean {
    return this.lane === 'client' && this.type === 'EntryNormal'
  }

  /** The connection among whose writes it keeps its place. The member's own calls have none. */
  get connection(): Caller['account'] {
    return this.isClientWrite ? this.caller.account : undefined
  }

  get state(): ProposalState {
    return this.#state
  }

  moveTo(to: ProposalState): void {
    const from = this.#state
    if (!NEXT_STATES[from].includes(to)) {
      throw new AssertionError('invalid transition of a proposal', { from, to })
    }
    this.#state = to
  }
}

/** Sorts by arrival, which is also deadline order because all have the same timeout. */
export function inOrder(proposals: readonly Proposal[]): Proposal[] {
  return proposals.toSorted((a, b) => a.requestId - b.requestId)
}
