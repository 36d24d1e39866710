/**
 * Keeps history for as long as there is room. Under each limit, history may take what the live keys
 * leave below a mark, within a least and a greatest share. Any member may propose a step, because
 * its limits may be lower than the leader's.
 */

import type { KeyRange } from '../../base/key-range.ts'
import type { Clock, LogFields } from '../../base/ports.ts'
import type { LiveSize } from '../../mvcc/live-size.ts'
import type { Store } from '../../mvcc/store.ts'
import type { CompactionSchedule } from './compaction-schedule.ts'

export interface SpaceLimit {
  readonly range: KeyRange
  readonly limitBytes: number
  readonly usedBytes: number
  /** Returns what `usedBytes` would be without any history. */
  readonly liveBytes: (live: LiveSize) => number
}

export interface SpacePorts {
  readonly store: Pick<Store, 'compactedRevision' | 'finishedCompactRevision'>
  readonly clock: Clock
  readonly limits: () => readonly SpaceLimit[]
  /** Resolves with undefined if the member stops first. */
  readonly measure: (range: KeyRange) => Promise<LiveSize | undefined>
}

/** The mark is below the 80% at which doctor and the alerts warn. */
const STORE_SHARES = { mark: 0.75, min: 0.01, max: 1 / 3 }
/** A compaction for one folder costs all others their history, so its alert comes first. */
const FOLDER_SHARES = { mark: 0.9, min: 0.1, max: 1 }
/** A step drops these shares of the revisions. Each walks the whole index, so none is tiny. */
const STEP = { min: 1 / 32, max: 1 / 4 }
const CHECK_MS = 5000
/** A check that drops nothing rests this many times as long as it has measured. */
const REST = 50
const SAMPLES_PER_RETENTION = 30

export class SpaceSchedule implements CompactionSchedule {
  readonly mode = 'space'
  readonly fields: LogFields
  checkIntervalMs: number
  readonly #sparedMs: number
  readonly #shortestMs: number
  readonly #ports: SpacePorts
  /** Oldest first. Only the first may be older than the spared time. */
  readonly #samples: { readonly revision: number; readonly atMs: number }[] = []
  /** The revision at which a measurement last found enough room. */
  #roomyRevision = 0

  /** The history of the last `sparedMs` is never compacted. */
  constructor(sparedMs: number, ports: SpacePorts) {
    this.#sparedMs = sparedMs
    this.#shortestMs = Math.min(CHECK_MS, sparedMs / 10)
    this.checkIntervalMs = this.#shortestMs
    this.#ports = ports
    this.fields = { 'spared-ms': sparedMs }
  }

  sample(revision: number, atMs: number): void {
    const sinceMs = atMs - (this.#samples.at(-1)?.atMs ?? -Infinity)
    if (sinceMs >= this.#sparedMs / SAMPLES_PER_RETENTION) this.#samples.push({ revision, atMs })
    this.#sparedFrom(atMs)
  }

  async due(currentRevision: number, nowMs: number): Promise<number | undefined> {
    const { store, clock } = this.#ports
    const first = Math.max(1, store.compactedRevision)
    const last = this.#sparedFrom(nowMs)
    this.checkIntervalMs = this.#shortestMs
    // The sizes fall only as the previous step finishes.
    if (last <= first || store.finishedCompactRevision < store.compactedRevision) return undefined
    if (currentRevision === this.#roomyRevision) return undefined
    const startMs = clock.nowMs()
    const excess = await this.#excessShare()
    if (store.compactedRevision > first) return undefined
    if (excess > 0) {
      const step = Math.min(excess + STEP.min, STEP.max)
      return Math.min(last, first + Math.ceil(step * (currentRevision - first)))
    }
    this.#roomyRevision = currentRevision
    this.checkIntervalMs = Math.max(this.#shortestMs, REST * (clock.nowMs() - startMs))
    return undefined
  }

  /** Returns the oldest revision that must stay, or 0 if this member has not run for that long. */
  #sparedFrom(nowMs: number): number {
    const samples = this.#samples
    const isOld = (at: number): boolean => (samples[at]?.atMs ?? Infinity) <= nowMs - this.#sparedMs
    while (isOld(1)) samples.shift()
    return isOld(0) ? (samples[0]?.revision ?? 0) : 0
  }

  /** Returns the share of the history that must go for the tightest limit. */
  async #excessShare(): Promise<number> {
    const measured = new Map<KeyRange, LiveSize | undefined>()
    let share = 0
    for (const limit of this.#ports.limits()) {
      if (excessOf(limit, 0) <= 0) continue
      const { range } = limit
      if (!measured.has(range)) measured.set(range, await this.#ports.measure(range))
      const live = measured.get(range)
      if (live !== undefined) share = Math.max(share, excessOf(limit, limit.liveBytes(live)))
    }
    return share
  }
}

/** Returns the share of the history that exceeds what this limit allows. */
function excessOf({ range, limitBytes, usedBytes }: SpaceLimit, liveBytes: number): number {
  const { mark, min, max } = range.type === 'all' ? STORE_SHARES : FOLDER_SHARES
  const allowedBytes = limitBytes * Math.min(Math.max(mark - liveBytes / limitBytes, min), max)
  const historyBytes = usedBytes - liveBytes
  return historyBytes > allowedBytes ? 1 - allowedBytes / historyBytes : 0
}
