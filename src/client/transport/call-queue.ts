/**
 * Holds unary calls back until their connection has room. A call that waits here has sent nothing,
 * so it can still move to another server, and a burst cannot bury lease renewals and pings.
 */

import { onAbort } from '../time/signals.ts'

const MAX_CALLS = 128
/** For requests and their expected responses. A larger call is sent when no other is in flight. */
const MAX_BYTES = 4 * 1024 * 1024
/** The size that is expected of a response until a burst has had some. */
const FIRST_GUESS_BYTES = 256 * 1024
/** The expectation follows a larger response at once, and smaller ones by this factor. */
const DECAY = 7 / 8

export interface QueuedCall {
  readonly bytes: number
  /** Goes ahead of the calls that are not. */
  readonly isUrgent: boolean
  readonly signal?: AbortSignal | undefined
}

interface Waiter extends QueuedCall {
  readonly wake: (isAdmitted: boolean) => void
  next?: Waiter
}

/** A linked list, because taking the first item of a long array or set is slow. */
interface Line {
  first?: Waiter | undefined
  last?: Waiter
}

export class CallQueue {
  readonly #urgent: Line = {}
  readonly #ordinary: Line = {}
  readonly #serverLimit: () => number
  #calls = 0
  #bytes = 0
  #responseBytes = FIRST_GUESS_BYTES
  #isClosed = false

  /** `serverLimit` returns the number of calls that the server allows at once. */
  constructor(serverLimit: () => number) {
    this.#serverLimit = serverLimit
  }

  /**
   * Resolves with true at the call's turn; the caller must `leave` afterwards. Resolves with false
   * if the queue closes or the call's signal aborts first.
   */
  enter(call: QueuedCall): Promise<boolean> {
    return new Promise((resolve) => {
      const unsubscribe = onAbort(call.signal, () => resolve(false))
      const wake = (isAdmitted: boolean): void => {
        unsubscribe()
        resolve(isAdmitted)
      }
      const line = call.isUrgent ? this.#urgent : this.#ordinary
      const waiter = { ...call, wake }
      if (line.first === undefined || line.last === undefined) line.first = waiter
      else line.last.next = waiter
      line.last = waiter
      this.#advance()
    })
  }

  leave({ bytes }: QueuedCall, responseBytes: number): void {
    this.#calls--
    this.#bytes -= bytes
    this.#responseBytes = Math.max(responseBytes, this.#responseBytes * DECAY)
    this.#advance()
    if (this.#calls === 0) this.#responseBytes = FIRST_GUESS_BYTES
  }

  /** Turns away the calls that wait, and all later ones. */
  close(): void {
    this.#isClosed = true
    this.#advance()
  }

  #advance(): void {
    for (;;) {
      const line = this.#urgent.first === undefined ? this.#ordinary : this.#urgent
      const waiter = line.first
      if (waiter === undefined) return
      const isWanted = !this.#isClosed && waiter.signal?.aborted !== true
      if (isWanted && !this.#hasRoom(waiter.bytes)) return
      line.first = waiter.next
      if (isWanted) {
        this.#calls++
        this.#bytes += waiter.bytes
      }
      waiter.wake(isWanted)
    }
  }

  #hasRoom(bytes: number): boolean {
    if (this.#calls === 0) return true
    const maxCalls = Math.min(MAX_CALLS, this.#serverLimit())
    const expectedBytes = this.#bytes + bytes + (this.#calls + 1) * this.#responseBytes
    return this.#calls < maxCalls && expectedBytes <= MAX_BYTES
  }
}
