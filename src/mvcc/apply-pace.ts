/**
 * Shortens the turns while a watcher is catching up. A connection gets at most one HTTP/2 window in each turn,
 * and that starts at 64 KiB. Some clients, such as grpc-js, never widen it. The member never
 * waits for a watcher: it applies the same entries, in more turns.
 */

import type { Watcher, WatcherStream } from './watcher.ts'

/**
 * A turn applies this much for each such stream, so that a thousand of them do not hold up the writers.
 * It is far below a window, because a busy client takes several short turns to reopen one.
 */
const SHARE_BYTES = 8 * 1024
/** Short turns do not help a stream that has not drained its queue while this much was written. */
const TOO_SLOW_BYTES = 4 * 1024 * 1024
/** Turns may be long for other reasons, so the share is at least the rate that clears the backlog in this time. */
const BACKLOG_MS = 500
/** A smaller backlog counts as this size, which gives a floor of 16 MiB a second. */
const BACKLOG_BYTES_MIN = 8 * 1024 * 1024

interface Drain {
  /** All bytes that had been written by then. */
  readonly writtenBytes: number
  /** The watchers that had stalled. */
  readonly watchers: readonly Watcher[]
}

export class ApplyPace {
  /** The last time that each stream drained its full queue. */
  readonly #readers = new Map<WatcherStream, Drain>()
  #writtenBytes = 0
  /** Written bytes that no turn has accounted for. A large value takes the shares of several. */
  #owedBytes = 0
  #lastTurnAtMs = 0

  onWritten(bytes: number): void {
    this.#writtenBytes += bytes
    this.#owedBytes += bytes
  }

  onDrained(stream: WatcherStream, watchers: readonly Watcher[]): void {
    this.#readers.set(stream, { writtenBytes: this.#writtenBytes, watchers })
  }

  onClosed(stream: WatcherStream): void {
    this.#readers.delete(stream)
  }

  /** Returns the bytes of entries that this turn should apply, while `slowCount` watchers are behind. */
  takeTurn(slowCount: number, unappliedBytes: number, nowMs: number): number {
    const minBytesPerMs = Math.max(unappliedBytes, BACKLOG_BYTES_MIN) / BACKLOG_MS
    const share = Math.max(this.#shareOf(slowCount), minBytesPerMs * (nowMs - this.#lastTurnAtMs))
    this.#lastTurnAtMs = nowMs
    this.#owedBytes = Math.max(0, this.#owedBytes - share)
    return Math.max(0, share - this.#owedBytes)
  }

  #shareOf(slowCount: number): number {
    if (slowCount === 0) return Infinity
    let count = 0
    for (const [stream, { writtenBytes, watchers }] of this.#readers) {
      if (this.#writtenBytes - writtenBytes >= TOO_SLOW_BYTES) this.#readers.delete(stream)
      else if (watchers.some(isBehind)) count++
    }
    return count === 0 ? Infinity : count * SHARE_BYTES
  }
}

function isBehind({ state }: Watcher): boolean {
  return state !== 'synced' && state !== 'ended'
}
