/**
 * Room for the large answers of one connection. A client that asks for more than it takes would fill
 * the memory with them, so a read whose answer finds no room is forgotten, and done again when the
 * client has taken others:
 *
 *     answer ─► room ─► sent ─► taken
 *        └► none: the read gets in line ─► done again, with a place kept for it
 *
 * A write cannot be done twice, so one that returns records waits for its place before it runs. Its
 * answer is assumed to be as large as the recent ones.
 *
 * Other writes and streams never wait here, small answers only when very many are on their way. A client
 * that is only slow loses nothing: while a call is in line, more is on its way than the client can take.
 */

import { NO_ADDRESS } from '../base/remote-address.ts'

/** Smaller ones need no room by themselves. */
export const LARGE_ANSWER_BYTES = 64 * 1024
/** So many have room whatever their size: one huge answer is no reason to hold back the next. */
const ANSWERS_MIN = 8

/** The assumed answer of a write. In a room of 64 MiB, 64 writes run at first and up to 256 later. */
const FIRST_ESTIMATE_BYTES = 1024 * 1024
const MIN_ESTIMATE_BYTES = 256 * 1024
/** The estimate shrinks by this factor with every smaller answer. */
const ESTIMATE_DECAY = 0.95

export interface WaitingCall {
  /** Runs the handler, in an event-loop turn of its own: a place is reserved now. */
  onAdmitted(): void
}

export class AnswerRoom {
  readonly #maxBytes: number
  /** With the size of the answer, or what it was when the place was kept. */
  readonly #inside = new Map<WaitingCall, number>()
  /** The size is undefined for writes. */
  readonly #line = new Map<WaitingCall, number | undefined>()
  #insideBytes = 0
  #estimateBytes = FIRST_ESTIMATE_BYTES

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get insideBytes(): number {
    return this.#insideBytes
  }

  get isEmpty(): boolean {
    return this.#inside.size === 0 && this.#line.size === 0
  }

  /**
   * Returns whether a read's answer may be sent or, without `bytes`, whether a write may run. If not,
   * `onAdmitted` is called later.
   */
  enter(call: WaitingCall, bytes?: number): boolean {
    if (!this.#inside.has(call) && (this.#line.size > 0 || !this.#hasRoom)) {
      this.#line.set(call, bytes)
      return false
    }
    this.#keep(call, bytes)
    return true
  }

  /** Replaces the estimate for a write with the size of its answer. */
  settle(write: WaitingCall, bytes: number): void {
    this.#estimateBytes = Math.max(MIN_ESTIMATE_BYTES, bytes, this.#estimateBytes * ESTIMATE_DECAY)
    if (this.#inside.has(write)) this.#keep(write, bytes)
  }

  /** The client has taken the answer, or nobody wants it any more. */
  leave(call: WaitingCall): void {
    this.#line.delete(call)
    this.#insideBytes -= this.#inside.get(call) ?? 0
    this.#inside.delete(call)
    for (const [next, bytes] of this.#line) {
      if (!this.#hasRoom) return
      this.#line.delete(next)
      this.#keep(next, bytes)
      setImmediate(() => next.onAdmitted())
    }
  }

  get #hasRoom(): boolean {
    return this.#inside.size < ANSWERS_MIN || this.#insideBytes < this.#maxBytes
  }

  #keep(call: WaitingCall, bytes = Math.ceil(this.#estimateBytes)): void {
    this.#insideBytes += bytes - (this.#inside.get(call) ?? 0)
    this.#inside.set(call, bytes)
  }
}

/**
 * The rooms of those connections that have large answers now, by the client's address. Clients without
 * one cannot be told apart, and must not wait for each other: they have no rooms.
 */
export class AnswerRooms {
  readonly #maxBytes: number
  readonly #rooms = new Map<string, AnswerRoom>()

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  enter(peerAddress: string, call: WaitingCall, bytes?: number): boolean {
    if (peerAddress === NO_ADDRESS) return true
    const room = this.#rooms.get(peerAddress) ?? new AnswerRoom(this.#maxBytes)
    this.#rooms.set(peerAddress, room)
    return room.enter(call, bytes)
  }

  settle(peerAddress: string, write: WaitingCall, bytes: number): void {
    this.#rooms.get(peerAddress)?.settle(write, bytes)
  }

  leave(peerAddress: string, call: WaitingCall): void {
    const room = this.#rooms.get(peerAddress)
    room?.leave(call)
    if (room?.isEmpty === true) this.#rooms.delete(peerAddress)
  }
}
