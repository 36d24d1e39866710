/**
 * Per-second activity for the last five minutes, and the time of each revision. Always recorded, so
 * that the console can show the past as soon as it is opened.
 */

import type { Clock } from '../../base/ports.ts'

const SECONDS_MAX = 300
const SECOND_MS = 1000
/** The tick that ends a second may fire this much early. */
const EARLY_MS = 5
/** Revision marks are thinned out above this count. */
const MARKS_MAX = 4096
/** After thinning, marks may be this fraction of their age apart: about 1,000 for a week. */
const GAP = 1 / 40

export interface SecondFigures {
  /** The number of new revisions, that is, write transactions. */
  readonly writes: number
  /** The number of ranges that this member served. */
  readonly reads: number
  /** The slowest synced log write. */
  readonly syncMs: number
  /** The longest event-loop delay. */
  readonly delayMs: number
}

/** All revisions up to `revision` had been applied at `wallMs`. */
interface Mark {
  readonly revision: number
  readonly wallMs: number
}

export interface FigureSources {
  readonly clock: Clock
  readonly wallMs: () => number
  readonly revision: () => number
  readonly reads: () => number
}

export class RecentFigures {
  readonly #sources: FigureSources
  readonly #seconds: SecondFigures[] = []
  #marks: Mark[] = []
  #sinceMs: number
  #tickedMs: number
  #revision = 0
  #reads = 0
  #syncMs = 0
  #delayMs = 0

  constructor(sources: FigureSources) {
    this.#sources = sources
    this.#sinceMs = sources.clock.nowMs()
    this.#tickedMs = this.#sinceMs
  }

  /** Oldest first, excluding the current second. */
  get seconds(): readonly SecondFigures[] {
    return this.#seconds
  }

  /** Returns Unix milliseconds, or undefined if this process did not see the revision happen. */
  timeOf(revision: number): number | undefined {
    const marks = this.#marks
    let low = 0
    let high = marks.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((marks[middle]?.revision ?? Infinity) < revision) low = middle + 1
      else high = middle
    }
    if (low === 0) return undefined
    if (low < marks.length) return marks[low]?.wallMs
    // It was applied after the last heartbeat.
    return revision <= this.#sources.revision() ? this.#sources.wallMs() : undefined
  }

  /** Discards the times so far, which reflect a log replay or a snapshot instead of the writes. */
  forgetTimes(): void {
    this.#marks = []
    this.#revision = 0
  }

  noteSync(seconds: number): void {
    this.#syncMs = Math.max(this.#syncMs, seconds * 1000)
  }

  /** Called on every heartbeat. `afterMs` is the intended interval since the previous call. */
  tick(afterMs: number): void {
    const nowMs = this.#sources.clock.nowMs()
    this.#delayMs = Math.max(this.#delayMs, nowMs - this.#tickedMs - afterMs)
    this.#tickedMs = nowMs
    this.#markRevision()
    if (nowMs - this.#sinceMs >= SECOND_MS - EARLY_MS) this.#endSecond(nowMs)
  }

  #endSecond(nowMs: number): void {
    const { revision, reads } = this.#sources
    const [revisions, ranges] = [revision(), reads()]
    const perSecond = SECOND_MS / (nowMs - this.#sinceMs)
    const isFirst = this.#revision === 0
    this.#seconds.push({
      writes: isFirst ? 0 : Math.round((revisions - this.#revision) * perSecond),
      reads: Math.round((ranges - this.#reads) * perSecond),
      syncMs: this.#syncMs,
      delayMs: this.#delayMs,
    })
    if (this.#seconds.length > SECONDS_MAX) this.#seconds.shift()
    this.#sinceMs = nowMs
    this.#revision = revisions
    this.#reads = ranges
    this.#syncMs = 0
    this.#delayMs = 0
  }

  #markRevision(): void {
    const revision = this.#sources.revision()
    const last = this.#marks.at(-1)
    if (last !== undefined && last.revision >= revision) return
    this.#marks.push({ revision, wallMs: this.#sources.wallMs() })
    if (this.#marks.length > MARKS_MAX) this.#marks = thinned(this.#marks)
  }
}

/** Keeps the first mark, because it shows how far back times are known. */
function thinned(marks: readonly Mark[]): Mark[] {
  const nowMs = marks.at(-1)?.wallMs ?? 0
  const kept: Mark[] = marks.slice(0, 1)
  for (const [i, mark] of marks.entries()) {
    const [last, next] = [kept.at(-1), marks[i + 1]]
    if (i === 0 || last === undefined) continue
    const isNeeded = next === undefined || next.wallMs - last.wallMs > (nowMs - next.wallMs) * GAP
    if (isNeeded) kept.push(mark)
  }
  return kept
}
