/**
 * Runs the real auto compactor over a model of a member that has just started. One of its limits is
 * in play, and a client overwrites keys, so that each write adds its size to the history.
 */

import { bisect } from '../../../src/base/bisect.ts'
import { prefixRange } from '../../../src/base/key-range.ts'
import { keyFromText } from '../../../src/base/key.ts'
import { AutoCompactor } from '../../../src/server/upkeep/auto-compactor.ts'
import type { SpaceLimit } from '../../../src/server/upkeep/space-rule.ts'
import { recordingLogger } from '../support/doubles.ts'

export const LIMIT_BYTES = 1e9
/** History may fill each limit up to this share, as the manual promises. */
export const MARKS = { quota: 0.75, keys: 0.75, folder: 0.9 }
/** History may take this share of each limit even beyond the mark. */
const FLOORS = { quota: 0.01, keys: 0.01, folder: 0.1 }
const TICK_MS = 100
/** Writes may use up the room above the mark in the time that this many steps take. */
const ROUNDS = 6
const FOLDER = prefixRange(keyFromText('/a/'))

export interface Site {
  readonly limit: keyof typeof MARKS
  readonly sparedTicks: number
  readonly measureTicks: number
  readonly compactTicks: number
  readonly liveShare: number
  /** The history from long before the start takes this share of the room below the mark. */
  readonly oldShare: number
  readonly oldRevisions: number
}

export interface Phase {
  readonly ticks: number
  readonly speed: number
  readonly revisionsPerTick: number
}

export class SpaceModel {
  peakBytes = 0
  /** For each step: the limit's use, and for how long all written history stays. */
  readonly steps: { readonly usedBytes: number; readonly keptTicks: number }[] = []
  readonly #site: Site
  readonly #store = { currentRevision: 1, compactedRevision: -1, finishedCompactRevision: -1 }
  /** By revision: when it was written, and the size of all writes up to it. */
  readonly #ticks = [-Infinity, -Infinity]
  readonly #totals = [0, 0]
  readonly #timers = new Map<number, (() => void)[]>()
  readonly #liveBytes: number
  readonly #compactor: AutoCompactor
  #tick = -Infinity

  constructor(site: Site) {
    this.#site = site
    this.#liveBytes = site.liveShare * LIMIT_BYTES
    const oldBytes = site.oldShare * Math.max(0, MARKS[site.limit] * LIMIT_BYTES - this.#liveBytes)
    this.#write(oldBytes, site.oldRevisions)
    this.#tick = 0
    this.#compactor = this.#buildCompactor()
  }

  async run(phases: readonly Phase[]): Promise<void> {
    const peakSpeed = Math.max(...phases.map(({ speed }) => speed))
    // History fits if it leaves room for the writes that arrive during three steps.
    const usableBytes = LIMIT_BYTES - 3 * this.#roundTicks * peakSpeed * this.#bytesPerTickMax
    for (const { ticks, speed, revisionsPerTick } of phases) {
      for (const end = this.#tick + ticks; this.#tick < end; this.#tick++) {
        const bytes = speed * this.#bytesPerTickMax
        if (bytes > 0 && this.#neededBytes + bytes <= usableBytes)
          this.#write(bytes, revisionsPerTick)
        for (const fire of this.#timers.get(this.#tick) ?? []) fire()
        this.#compactor.tick(this.#tick * TICK_MS)
        // Lets the check run until it waits for a timer of the model.
        for (let hop = 0; hop < 12; hop++) await Promise.resolve()
      }
    }
  }

  #buildCompactor(): AutoCompactor {
    const { sparedTicks, measureTicks } = this.#site
    return new AutoCompactor(
      { mode: 'space', retentionMs: sparedTicks * TICK_MS },
      {
        logger: recordingLogger(),
        currentRevision: () => this.#store.currentRevision,
        mayCompact: () => true,
        compact: async (revision) => this.#compact(revision),
        space: {
          store: this.#store,
          clock: { nowMs: () => this.#tick * TICK_MS },
          limits: () => [this.#limit()],
          revisionAgo: (ms) => this.#revisionAt(this.#tick - ms / TICK_MS),
          measure: async (_range, isWanted) => {
            for (let left = measureTicks; left > 0; left--) {
              await new Promise<void>((end) => this.#after(1, end))
              if (!isWanted()) return undefined
            }
            return { recordBytes: this.#liveBytes, heapBytes: this.#liveBytes }
          },
        },
      },
    )
  }

  #limit(): SpaceLimit {
    const { limit } = this.#site
    return {
      name: limit,
      range: limit === 'folder' ? FOLDER : { type: 'all' },
      limitBytes: LIMIT_BYTES,
      usedBytes: this.#usedBytes,
      liveBytes: (live) => (limit === 'keys' ? live.heapBytes : live.recordBytes),
    }
  }

  #compact(revision: number): { ok: true } {
    const keptTicks = this.#tick - (this.#ticks[revision] ?? Infinity)
    this.steps.push({ usedBytes: this.#usedBytes, keptTicks })
    this.#store.compactedRevision = revision
    this.#after(this.#site.compactTicks, () => (this.#store.finishedCompactRevision = revision))
    return { ok: true }
  }

  #write(bytes: number, revisions: number): void {
    for (let i = 0; i < revisions; i++) {
      this.#ticks.push(this.#tick)
      this.#totals.push(this.#totals.at(-1)! + bytes / revisions)
    }
    this.#store.currentRevision += revisions
    this.peakBytes = Math.max(this.peakBytes, this.#usedBytes)
  }

  /** The live keys and the spared history. That is sampled, and takes two steps to go. */
  get #neededBytes(): number {
    const keptTicks = 1.1 * this.#site.sparedTicks + 2 * this.#roundTicks
    return this.#liveBytes + this.#bytesAfter(this.#revisionAt(this.#tick - keptTicks))
  }

  /** Only a folder may depend on the speed of its measurement. */
  get #roundTicks(): number {
    const { limit, measureTicks, compactTicks } = this.#site
    return (limit === 'folder' ? measureTicks : 0) + compactTicks + 2
  }

  get #bytesPerTickMax(): number {
    const { limit, liveShare } = this.#site
    const roomShare = 1 - Math.max(MARKS[limit], liveShare + FLOORS[limit])
    return (roomShare * LIMIT_BYTES) / (ROUNDS * this.#roundTicks)
  }

  get #usedBytes(): number {
    return this.#liveBytes + this.#bytesAfter(Math.max(1, this.#store.finishedCompactRevision))
  }

  #bytesAfter(revision: number): number {
    return this.#totals.at(-1)! - this.#totals[revision]!
  }

  #revisionAt(tick: number): number {
    return bisect(1, this.#ticks.length, (revision) => this.#ticks[revision]! > tick) - 1
  }

  #after(ticks: number, fire: () => void): void {
    const due = this.#tick + ticks
    this.#timers.set(due, [...(this.#timers.get(due) ?? []), fire])
  }
}
