/** Decides whether, and when, a client's write becomes a proposal. */

import { hasLeft, type Caller } from '../caller.ts'
import type { ErrorName } from '../errors.ts'
import { DelayedWrites } from './delayed-writes.ts'
import { afterDisconnects } from './pause-recovery.ts'
import type { ReadOutcome, ReadWaiter } from './read-index.ts'
import { isSmallWrite, reserveFor } from './small-writes.ts'

/** New proposals are rejected while more committed entries than this wait to be applied. */
const APPLY_BACKLOG_MAX = 5000

export interface AdmissionOptions {
  /** New proposals are rejected while more bytes than this are held. */
  readonly heldBytesMax: number
  /** Whether authentication is enabled in this member's applied state. */
  readonly needsUser: () => boolean
  /** Notifies the waiter once this member has applied everything that is committed now. */
  readonly awaitReadIndex: (waiter: ReadWaiter) => void
}

/** The member's load. */
export interface WriteLoad {
  /** Entries committed and not yet applied. */
  readonly applyBacklog: number
  /** Whether this member was just paused, and has yet to learn which clients have left. */
  isRecovering(): boolean
}

export class WriteAdmission {
  readonly #options: AdmissionOptions
  readonly #load: WriteLoad
  readonly #held: { readonly bytes: number }
  readonly #delayed = new DelayedWrites()

  constructor(load: WriteLoad, held: { readonly bytes: number }, options: AdmissionOptions) {
    this.#load = load
    this.#held = held
    this.#options = options
  }

  /** Whether the write must go through `admitLater`. */
  mustWait(caller: Caller): boolean {
    return this.#lacksUser(caller) || this.#load.isRecovering() || this.#delayed.has(caller.account)
  }

  /** The overload that one connection causes must not fail the writes of one with few calls. */
  refusal(caller: Caller, bytes: number): ErrorName | undefined {
    const { account } = caller
    if (account?.hasFewCalls === true && (isSmallWrite(bytes) || !account.governor.isFull))
      return undefined
    const { heldBytesMax } = this.#options
    const limit = heldBytesMax + reserveFor(bytes, 'held', heldBytesMax)
    const isOverloaded = this.#load.applyBacklog > APPLY_BACKLOG_MAX || this.#held.bytes > limit
    return isOverloaded ? 'too-many-requests' : undefined
  }

  /**
   * Decides after the connection's earlier writes. An anonymous client is rejected before its
   * request is proposed, or anyone could fill the log. The member catches up first, because
   * authentication may have been disabled in the meantime.
   */
  admitLater(caller: Caller, bytes: number, onDecided: (refusal?: ErrorName) => void): void {
    const lackedUser = this.#lacksUser(caller)
    const inTurn = this.#delayed.add(caller.account)
    const refusalAfter = (read: ReadOutcome): ErrorName | undefined => {
      if (read !== 'ready') return read
      if (lackedUser && this.#lacksUser(caller)) return 'user-empty'
      return hasLeft(caller) ? 'deadline-exceeded' : this.refusal(caller, bytes)
    }
    const onRead = (read: ReadOutcome = 'ready'): void =>
      inTurn(() => onDecided(refusalAfter(read)))
    if (lackedUser) this.#options.awaitReadIndex({ onRead })
    else if (this.#load.isRecovering()) afterDisconnects(onRead)
    else onRead()
  }

  #lacksUser({ identity }: Caller): boolean {
    return identity.type === 'client' && identity.user === '' && this.#options.needsUser()
  }
}
