/** Reports each failure of a continuous backup once, however often it repeats, and then its end. */

import { reasonOf } from '../../base/reason.ts'

const TEXTS = {
  follow: ['cannot follow the source', 'following the source again'],
  leases: ['cannot read the leases', 'reading the leases again'],
  write: ['cannot write revisions', 'writing revisions again'],
  snapshot: ['cannot save a snapshot', 'saving snapshots again'],
  upkeep: ['cannot merge and prune files', 'merging and pruning files again'],
} as const

type Activity = keyof typeof TEXTS

export class Troubles {
  readonly #failing = new Map<Activity, string>()
  readonly #report: (text: string) => void
  readonly #onFailure: () => void

  constructor(report: (text: string) => void, onFailure: () => void) {
    this.#report = report
    this.#onFailure = onFailure
  }

  has(activity: Activity): boolean {
    return this.#failing.has(activity)
  }

  /** Records the outcome of an attempt: an error, or undefined for a success. */
  set(activity: Activity, error: unknown): void {
    const [failure, recovery] = TEXTS[activity]
    if (error === undefined) {
      if (this.#failing.delete(activity)) this.#report(recovery)
      return
    }
    this.#onFailure()
    const reason = reasonOf(error)
    // File names and sizes differ between attempts.
    const kind = reason.replaceAll(/\S*\d\S*/g, '')
    if (this.#failing.get(activity) !== kind) this.#report(`${failure}: ${reason}; retrying`)
    this.#failing.set(activity, kind)
  }
}
