/**
 * Shortens the turns while a watcher is catching up. A connection gets at most one HTTP/2 window in
 * each turn, and that starts at 64 KiB. Some clients, such as grpc-js, never widen it. The member
 * never waits for a watcher: it applies the same entries, in more turns.
 *
 * Short turns can halve the writers' rate, and do not help a watcher on a slow link. So a stream
 * gets them on trial, and only while it keeps up with the writes.
 */

import type { Watcher, WatcherStream } from './watcher.ts'

/**
 * A turn applies this much for each such stream, so that a thousand of them do not hold up the
 * writers. It is far below a window, because a busy client takes several short turns to reopen one.
 */
const SHARE_BYTES = 8 * 1024
/**
 * A trial lasts while this much is written. The stream passes if it takes this share of as many
 * revisions.
 */
const TRIAL = { bytes: 4 * 1024 * 1024, shareMin: 3 / 4 }
/**
 * The next trial waits for a multiple of the bytes since the stream last passed, so a hiccup costs
 * it little.
 */
const BACKOFF = { factor: 3, bytesMax: 256 * 1024 * 1024 }
/**
 * Turns may be long for other reasons, so the share is at least the rate that clears the backlog in
 * this time.
 */
const BACKLOG_MS = 500
/** A smaller backlog counts as this size, which gives a floor of 16 MiB a second. */
const BACKLOG_BYTES_MIN = 8 * 1024 * 1024

/** The writes so far, and the next revision of a stream's slowest watcher. */
interface Mark {
  readonly bytes: number
  readonly revisions: number
  readonly next: number
}

/** A stream that has drained its full queue. */
interface DrainedStream {
  /** The watchers that had stalled. */
  watchers: readonly Watcher[]
  /** The start of its trial. Undefined while it waits for the next one. */
  trial: Mark | undefined
  /** The written bytes when it last passed, and from which it may try again. */
  passedBytes: number
  retryBytes: number
}

export class ApplyPace {
  readonly #readers = new Map<WatcherStream, DrainedStream>()
  #writtenBytes = 0
  #writtenRevisions = 0
  /** Written bytes that no turn has accounted for. A large value takes the shares of several. */
  #owedBytes = 0
  #lastTurnAtMs = 0

  /** Call it once for each revision. */
  onWritten(bytes: number): void {
    this.#writtenBytes += bytes
    this.#writtenRevisions++
    this.#owedBytes += bytes
  }

  onDrained(stream: WatcherStream, watchers: readonly Watcher[]): void {
    const reader = this.#readers.get(stream) ?? {
      watchers,
      trial: undefined,
      passedBytes: this.#writtenBytes,
      retryBytes: 0,
    }
    this.#readers.set(stream, reader)
    reader.watchers = watchers
    if (this.#writtenBytes >= reader.retryBytes) reader.trial ??= this.#markOf(watchers)
  }

  onClosed(stream: WatcherStream): void {
    this.#readers.delete(stream)
  }

  /**
   * Returns the bytes of entries that this turn should apply, while `slowCount` watchers are
   * behind.
   */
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
    for (const [stream, reader] of this.#readers) {
      if (!reader.watchers.some(isBehind)) this.#readers.delete(stream)
      else if (this.#isOnTrial(reader)) count++
    }
    return count === 0 ? Infinity : count * SHARE_BYTES
  }

  /** Judges a trial that is over. */
  #isOnTrial(reader: DrainedStream): boolean {
    const { trial } = reader
    if (trial === undefined) return false
    if (this.#writtenBytes - trial.bytes < TRIAL.bytes) return true
    const now = this.#markOf(reader.watchers)
    const hasPassed = now.next - trial.next >= (now.revisions - trial.revisions) * TRIAL.shareMin
    if (hasPassed) reader.passedBytes = now.bytes
    const waitBytes = Math.min(BACKOFF.factor * (now.bytes - reader.passedBytes), BACKOFF.bytesMax)
    reader.retryBytes = now.bytes + waitBytes
    reader.trial = hasPassed ? now : undefined
    return hasPassed
  }

  #markOf(watchers: readonly Watcher[]): Mark {
    const next = watchers
      .filter(isBehind)
      .reduce((least, one) => Math.min(least, one.next), Infinity)
    return { bytes: this.#writtenBytes, revisions: this.#writtenRevisions, next }
  }
}

function isBehind({ state }: Watcher): boolean {
  return state !== 'synced' && state !== 'ended'
}
