/**
 * Limits the memory of all clients' large responses together. response-budget.ts does the same for
 * one connection.
 *
 *     waiting ──► being built, slice by slice ──► unread ──► read by the client
 *
 * - A long read starts only while the pool has room. A few run at once, and connections take turns.
 * - The size of a response is unknown until it is built. So when the pool is full, the running reads
 *   pause, except the oldest. It pauses only while unread responses alone fill the pool.
 * - A connection that has stopped reading loses its responses if others need the room.
 */

import { sizeText } from '../base/amounts.ts'
import { FairQueue } from '../base/fair-queue.ts'
import type { Clock, Logger } from '../base/ports.ts'
import { STATUS, StatusError } from './status.ts'

const RUNNING_MAX = 8
/** A connection that has not read a whole response in this time counts as stalled. */
export const STALL_MS = 5000
const STALL_CHECK_MS = 500

export interface PoolLimits {
  readonly responseBytes: number
  readonly longestResponseBytes: number
  readonly waitingReads: number
}

/** A connection, as the pool sees it. */
export interface PoolUser {
  /** Whether its own limits allow one more long read beside `running` ones. */
  mayStartBeside(running: number): boolean
  /** Fails the calls whose responses are unread. */
  dropUnread(): void
}

/** The memory of one response that takes many turns to build. */
export interface LongResponse {
  /** False while the read waits to start. */
  readonly isRunning: boolean
  /**
   * Reports the size so far, and resolves when the read may go on or its call has ended. Throws a
   * StatusError if the response is too long.
   */
  grow(bytes: number): Promise<void> | undefined
  /** Call this when the read ends, for any reason. */
  finish(): void
}

/** UNAVAILABLE makes etcd's clients retry, which etcd's own "too many requests" does not. */
export function tooManyReads(): StatusError {
  const text = 'too many reads are waiting; retry later or use another member'
  return new StatusError(STATUS.UNAVAILABLE, text)
}

interface Build {
  readonly user: PoolUser
  bytes: number
  /** Set while the read is paused. */
  resume: (() => void) | undefined
  isOver: boolean
}

export class ResponsePool {
  readonly #limits: PoolLimits
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #waiting = new FairQueue<PoolUser, Build>()
  /** Oldest first. */
  #running: Build[] = []
  /** The connections with unread responses and the time of their last progress, earliest first. */
  readonly #holders = new Map<PoolUser, number>()
  #unreadBytes = 0
  #buildingBytes = 0
  #stallCheck: NodeJS.Timeout | undefined

  constructor(limits: PoolLimits, clock: Clock, logger: Logger) {
    this.#limits = limits
    this.#clock = clock
    this.#logger = logger
  }

  /** Returns a pool for an engine that shares none. It limits only the number of running reads. */
  static unlimited(logger: Logger): ResponsePool {
    const limits = {
      responseBytes: Infinity,
      longestResponseBytes: Infinity,
      waitingReads: Infinity,
    }
    return new ResponsePool(limits, { nowMs: () => performance.now() }, logger)
  }

  get usedBytes(): number {
    return this.#unreadBytes + this.#buildingBytes
  }

  get waitingCount(): number {
    return this.#waiting.size
  }

  get isFull(): boolean {
    return this.usedBytes >= this.#limits.responseBytes
  }

  /** `onBuilt` must pass the response's size to `onUnread`, unless its call has ended. */
  start(user: PoolUser, onBuilt: (bytes: number) => void): LongResponse {
    if (this.#waiting.size >= this.#limits.waitingReads && this.#waiting.has(user)) {
      throw tooManyReads()
    }
    const build: Build = { user, bytes: 0, resume: undefined, isOver: false }
    this.#waiting.add(user, build)
    this.#advance()
    const isRunning = (): boolean => this.#running.includes(build)
    return {
      get isRunning() {
        return isRunning()
      },
      grow: (bytes) => this.#grow(build, bytes),
      finish: () => this.#finish(build, onBuilt),
    }
  }

  /** Counts a response that its client has yet to read. A negative number corrects its size. */
  onUnread(user: PoolUser, bytes: number): void {
    this.#unreadBytes += bytes
    if (!this.#holders.has(user)) this.#holders.set(user, this.#clock.nowMs())
    this.#watchStalls()
  }

  onRead(user: PoolUser, bytes: number, hasMore: boolean): void {
    this.#unreadBytes -= bytes
    this.#holders.delete(user)
    if (hasMore) this.#holders.set(user, this.#clock.nowMs())
    this.#advance()
  }

  #grow(build: Build, bytes: number): Promise<void> | undefined {
    if (build.isOver) return undefined
    if (bytes > this.#limits.longestResponseBytes) throw this.#tooLong()
    this.#buildingBytes += bytes - build.bytes
    build.bytes = bytes
    if (this.#mayGoOn(build)) return undefined
    this.#watchStalls()
    return new Promise((resume) => (build.resume = resume))
  }

  #finish(build: Build, onBuilt: (bytes: number) => void): void {
    if (build.isOver) return
    build.isOver = true
    build.resume?.()
    this.#waiting.delete(build.user, build)
    this.#running = this.#running.filter((other) => other !== build)
    this.#buildingBytes -= build.bytes
    onBuilt(build.bytes)
    this.#advance()
  }

  #mayGoOn(build: Build): boolean {
    if (build === this.#running[0]) return this.#unreadBytes < this.#limits.responseBytes
    return !this.isFull && this.#running.includes(build)
  }

  #advance(): void {
    while (this.#running.length < RUNNING_MAX && !this.isFull) {
      const next = this.#waiting.take((user) => user.mayStartBeside(this.#runningOf(user)))
      if (next === undefined) break
      this.#running.push(next)
    }
    for (const build of this.#running) {
      if (build.resume === undefined || !this.#mayGoOn(build)) continue
      build.resume()
      build.resume = undefined
    }
  }

  #runningOf(user: PoolUser): number {
    return this.#running.filter((build) => build.user === user).length
  }

  /** Keeps a timer only while the pool is full, so that an idle server does not wake up. */
  #watchStalls(): void {
    if (!this.isFull || this.#stallCheck !== undefined) return
    this.#stallCheck = setTimeout(() => {
      this.#stallCheck = undefined
      this.#dropStalled()
      this.#watchStalls()
    }, STALL_CHECK_MS).unref()
  }

  #dropStalled(): void {
    let connections = 0
    for (const [user, sinceMs] of [...this.#holders]) {
      if (!this.isFull || this.#clock.nowMs() - sinceMs < STALL_MS) break
      if (!this.#hasOtherThan(user)) break
      user.dropUnread()
      connections++
    }
    if (connections === 0) return
    const message = 'dropped responses that clients did not read, because others need the memory'
    this.#logger.warn(message, { connections, 'limit-bytes': this.#limits.responseBytes })
  }

  #hasOtherThan(user: PoolUser): boolean {
    if (this.#holders.size > 1 || this.#runningOf(user) < this.#running.length) return true
    for (const other of this.#waiting.owners()) if (other !== user) return true
    return false
  }

  #tooLong(): StatusError {
    const size = sizeText(this.#limits.longestResponseBytes)
    const text = `the response is larger than ${size}, which is all that the member's memory budget allows; read the range in pages`
    return new StatusError(STATUS.RESOURCE_EXHAUSTED, text)
  }
}
