/**
 * Drops the oldest history, in steps, while it exceeds what a limit allows (space-rule.ts). Any
 * member may propose a step, because its limits may be lower than the leader's.
 *
 * The bytes in use are cheap to read, so every tick compares them with the limits. Measuring the
 * live keys walks the index, so a limit whose history fits is left alone until its room changes.
 *
 * A measurement can take minutes on a large and busy store. If writes head for the NOSPACE alarm in
 * the meantime, we abandon it and take a step without it. A folder's quota waits for its
 * measurement, because it raises no alarm, and a needless step would cost everybody their history.
 */

import type { KeyRange } from '../../base/key-range.ts'
import type { Clock, LogFields } from '../../base/ports.ts'
import type { LiveSize } from '../../mvcc/live-size.ts'
import type { Store } from '../../mvcc/store.ts'
import type { CompactionSchedule } from './compaction-schedule.ts'
import { excessOf, isNearlyFull, nearsAlarm, type SpaceLimit } from './space-rule.ts'

export interface SpacePorts {
  readonly store: Pick<Store, 'compactedRevision' | 'finishedCompactRevision'>
  readonly clock: Clock
  readonly limits: () => readonly SpaceLimit[]
  /** Resolves with undefined if the member stops first, or once `isWanted` returns false. */
  readonly measure: (range: KeyRange, isWanted: () => boolean) => Promise<LiveSize | undefined>
  /** Returns the revision that was current `ms` ago by the stamps, or 0 if they do not show it. */
  readonly revisionAgo: (ms: number) => number
}

/** The result of a limit's last measurement: whether its history fits, and the bytes still free. */
type Finding =
  | { readonly type: 'exceeds'; readonly roomBytes: number; readonly step: number }
  | {
      readonly type: 'fits'
      readonly roomBytes: number
      readonly revision: number
      readonly restUntilMs: number
    }

/** A step drops these shares of the revisions. Each walks the whole index, so none is tiny. */
export const STEP = { min: 1 / 32, max: 1 / 4 }
const CHECK_MS = 5000
/** A measurement, finished or not, is out of date once the room has changed by this share. */
const ROOM_CHANGE = 1 / 8
/**
 * A deletion turns live keys into history without taking room. To notice that, a store that has
 * changed at all is measured again after this many times the duration of the last measurement.
 */
const REST = 50
const SAMPLES_PER_RETENTION = 30

export class SpaceSchedule implements CompactionSchedule {
  readonly mode = 'space'
  readonly fields: LogFields
  readonly checkIntervalMs: number
  readonly #sparedMs: number
  readonly #ports: SpacePorts
  /** Oldest first. Only the first is older than the spared time. */
  readonly #samples: { readonly revision: number; readonly atMs: number }[] = []
  /** By name, for the limits that are full enough to need a measurement. */
  readonly #findings = new Map<string, Finding>()

  /** The history of the last `sparedMs` is never compacted. */
  constructor(sparedMs: number, ports: SpacePorts) {
    this.#sparedMs = sparedMs
    this.checkIntervalMs = Math.min(CHECK_MS, sparedMs / 10)
    this.#ports = ports
    this.fields = { 'spared-ms': sparedMs }
  }

  tick(revision: number, atMs: number): void {
    const sinceMs = atMs - (this.#samples.at(-1)?.atMs ?? -Infinity)
    if (this.#samples.length === 0) this.#sampleStamps(atMs)
    if (sinceMs >= this.#sparedMs / SAMPLES_PER_RETENTION) this.#samples.push({ revision, atMs })
    this.#sparedFrom(atMs)
  }

  isNeeded(currentRevision: number, nowMs: number): boolean {
    return this.#limitsToMeasure(currentRevision, nowMs).length > 0
  }

  async due(currentRevision: number, nowMs: number): Promise<number | undefined> {
    const { store } = this.#ports
    const first = Math.max(1, store.compactedRevision)
    const step = await this.#findStep(currentRevision, nowMs)
    if (step === 0 || store.compactedRevision > first) return undefined
    return Math.min(this.#sparedFrom(nowMs), first + Math.ceil(step * (currentRevision - first)))
  }

  /** Measures the limits that need it, and returns the share of the revisions to drop. */
  async #findStep(revision: number, nowMs: number): Promise<number> {
    const { clock, limits, measure } = this.#ports
    const rooms = new Map(limits().map((limit) => [limit.name, roomOf(limit)]))
    const urgent = (): SpaceLimit | undefined =>
      limits().find((limit) => nearsAlarm(limit) && hasLostRoom(limit, rooms.get(limit.name)))
    const measured = new Map<KeyRange, LiveSize>()
    const startMs = clock.nowMs()
    let step = 0
    for (const limit of this.#limitsToMeasure(revision, nowMs)) {
      const live = measured.get(limit.range) ?? (await measure(limit.range, () => !urgent()))
      if (live === undefined) return Math.max(step, this.#unmeasuredStep(urgent()))
      measured.set(limit.range, live)
      const liveBytes = limit.liveBytes(live)
      const excess = excessOf(limit, liveBytes)
      if (excess > 0) step = Math.max(step, this.#stepFor(limit, liveBytes, excess))
      else this.#rest(limit, revision, nowMs, clock.nowMs() - startMs)
    }
    return step
  }

  /** Assumes the worst: that all bytes in use are history, and in excess. */
  #unmeasuredStep(urgent: SpaceLimit | undefined): number {
    return urgent === undefined ? 0 : this.#stepFor(urgent, 0, 1)
  }

  /**
   * Records that a limit needs a step, and returns its size. Old revisions may be tiny and new ones
   * huge, so a step can free next to nothing. A limit that has lost room despite its last step gets
   * the largest one. If that has not helped a nearly full limit, only the spared history stays.
   */
  #stepFor(limit: SpaceLimit, liveBytes: number, excess: number): number {
    const last = this.#findings.get(limit.name)
    const roomBytes = roomOf(limit)
    const isLosing = last?.type === 'exceeds' && roomBytes < last.roomBytes
    const step = isLosing ? STEP.max : Math.min(excess + STEP.min, STEP.max)
    this.#findings.set(limit.name, { type: 'exceeds', roomBytes, step })
    return isLosing && last.step === STEP.max && isNearlyFull(limit, liveBytes) ? 1 : step
  }

  #rest(limit: SpaceLimit, revision: number, startMs: number, tookMs: number): void {
    const restUntilMs = startMs + Math.max(this.checkIntervalMs, REST * tookMs)
    const roomBytes = roomOf(limit)
    this.#findings.set(limit.name, { type: 'fits', roomBytes, revision, restUntilMs })
  }

  /** Returns the limits that may need a step now, and forgets those that have enough room. */
  #limitsToMeasure(currentRevision: number, nowMs: number): SpaceLimit[] {
    const { store, limits } = this.#ports
    if (this.#sparedFrom(nowMs) <= Math.max(1, store.compactedRevision)) return []
    // The sizes fall only as the previous step finishes.
    if (store.finishedCompactRevision < store.compactedRevision) return []
    const full = limits().filter((limit) => excessOf(limit, 0) > 0)
    const names = new Set(full.map(({ name }) => name))
    for (const name of this.#findings.keys()) if (!names.has(name)) this.#findings.delete(name)
    return full.filter((limit) => {
      const last = this.#findings.get(limit.name)
      if (last?.type !== 'fits' || hasRoomChanged(limit, last.roomBytes)) return true
      return currentRevision !== last.revision && nowMs >= last.restUntilMs
    })
  }

  /**
   * Takes the samples from before the start from the stamps. Those follow wall clocks, which can
   * jump, so later samples do not rely on them.
   */
  #sampleStamps(nowMs: number): void {
    for (let left = SAMPLES_PER_RETENTION; left > 0; left--) {
      const agoMs = (this.#sparedMs * left) / SAMPLES_PER_RETENTION
      this.#samples.push({ revision: this.#ports.revisionAgo(agoMs), atMs: nowMs - agoMs })
    }
  }

  /** Returns the oldest revision that must stay, or 0 if that is unknown. */
  #sparedFrom(nowMs: number): number {
    const samples = this.#samples
    while ((samples[1]?.atMs ?? Infinity) <= nowMs - this.#sparedMs) samples.shift()
    return samples[0]?.revision ?? 0
  }
}

function roomOf({ limitBytes, usedBytes }: SpaceLimit): number {
  return limitBytes - usedBytes
}

function hasRoomChanged(limit: SpaceLimit, earlierBytes: number): boolean {
  return Math.abs(roomOf(limit) - earlierBytes) > ROOM_CHANGE * Math.abs(earlierBytes)
}

function hasLostRoom(limit: SpaceLimit, earlierBytes = 0): boolean {
  return roomOf(limit) < earlierBytes && hasRoomChanged(limit, earlierBytes)
}
