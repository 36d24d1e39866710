/**
 * Tracks which revisions were known at each time. Revisions only increase, so seeing one proves
 * that all lower ones exist.
 */

import type { History } from './history.ts'

export interface Sight {
  readonly at: number
  readonly revision: number
  readonly what: string
}

/** Returns the evidence of revisions from all sources except client calls. */
export function sightsBesideCalls(history: History): Sight[] {
  const sights: Sight[] = []
  for (const { id, responses } of history.watches) {
    for (const { at, revision, type, events = [] } of responses) {
      const shown = Math.max(revision, ...events.map(({ kv }) => kv.modRevision))
      if (shown > 0 && type !== 'canceled')
        sights.push({ at, revision: shown, what: `watch ${id}` })
    }
  }
  for (const { id, told } of history.observations) {
    for (const { at, revision } of told) sights.push({ at, revision, what: `observation ${id}` })
  }
  for (const { member, at, revision } of history.finals) {
    sights.push({ at, revision, what: `the final state of ${member}` })
  }
  return sights
}

export function sightsOfCalls(history: History): Sight[] {
  const sights: Sight[] = []
  for (const { id, returnedAt, outcome } of history.operations) {
    if (outcome.type !== 'ok') continue
    sights.push({ at: returnedAt, revision: outcome.revision, what: `operation ${id}` })
  }
  return sights
}

/** A number that only increases over time. */
export class Growth {
  readonly #times: number[] = []
  readonly #highest: number[] = []

  constructor(points: readonly { readonly at: number; readonly revision: number }[]) {
    let highest = 0
    for (const { at, revision } of [...points].sort((a, b) => a.at - b.at)) {
      if (revision <= highest) continue
      highest = revision
      this.#times.push(at)
      this.#highest.push(highest)
    }
  }

  /** Returns the highest value before this time, or 0. */
  before(time: number): number {
    return this.#at((at) => at < time)
  }

  /** Like `before`, but includes the time itself. */
  until(time: number): number {
    return this.#at((at) => at <= time)
  }

  #at(isIn: (at: number) => boolean): number {
    let low = 0
    let high = this.#times.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (isIn(this.#times[middle]!)) low = middle + 1
      else high = middle
    }
    return low === 0 ? 0 : this.#highest[low - 1]!
  }
}

/** Returns, for each revision up to `last`, when it or a later one was first seen. */
export function firstSeen(sights: readonly Sight[], last: number): Float64Array {
  const seen = new Float64Array(last + 2).fill(Infinity)
  for (const { at, revision } of sights) {
    const slot = Math.min(revision, last + 1)
    if (slot >= 0 && at < seen[slot]!) seen[slot] = at
  }
  for (let r = last; r >= 0; r--) seen[r] = Math.min(seen[r]!, seen[r + 1]!)
  return seen
}

/** Tracks which compactions certainly happened, and which may have. */
export class Compactions {
  readonly #done: Growth
  readonly #requested: Growth
  readonly #revisions = new Set<number>()

  constructor(history: History) {
    const done: { at: number; revision: number }[] = []
    const requested: { at: number; revision: number }[] = []
    for (const { request, outcome, calledAt, returnedAt } of history.operations) {
      if (outcome.type === 'failed' && outcome.error === 'compacted' && request.type === 'range') {
        done.push({ at: returnedAt, revision: (request.revision ?? 0) + 1 })
      }
      if (request.type !== 'compact' || outcome.type === 'failed') continue
      const { revision } = request
      this.#revisions.add(revision)
      requested.push({ at: calledAt, revision })
      if (outcome.type === 'ok') done.push({ at: returnedAt, revision })
    }
    this.#done = new Growth(done)
    this.#requested = new Growth(requested)
  }

  /** Returns the highest revision that was certainly compacted before this time, or 0. */
  doneBefore(time: number): number {
    return this.#done.before(time)
  }

  /** Returns the highest revision that may be compacted at this time, or 0. */
  possibleAt(time: number): number {
    return this.#requested.until(time)
  }

  wasRequested(revision: number): boolean {
    return this.#revisions.has(revision)
  }
}
