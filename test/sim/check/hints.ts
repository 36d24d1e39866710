/**
 * Guesses each step's position for the search, from the revision in its response or the one that it
 * seems to have made. A wrong hint only costs time.
 */

import type { KvEvent } from './history.ts'
import type { RevisionOrder } from './revision-order.ts'
import type { SearchStep } from './search-steps.ts'
import { isOk, leavesOf, wrote, type Step } from './steps.ts'

/** Without an order, there are no hints for calls with unknown outcome. */
export type HintedOrder = Pick<RevisionOrder, 'madeBy' | 'log'>

export class Hints {
  readonly #revisions = new Map<string, number>()
  readonly #log: HintedOrder['log']

  constructor({ madeBy, log }: HintedOrder) {
    this.#log = log
    for (const [revision, step] of madeBy) {
      if (!isOk(step) || wrote(step) !== true) this.#revisions.set(nameOf(step), revision)
    }
  }

  /** Infinity means never. A failed call changes nothing, so it comes as early as possible. */
  of(step: SearchStep): number {
    if (step.outcome.type === 'failed') return -1
    if (isOk(step) && wrote(step) === true) return 2 * step.outcome.revision
    const made = this.#revisions.get(nameOf(step))
    if (made !== undefined) return this.#isMadeBy(step, made) ? 2 * made : Infinity
    return isOk(step) ? 2 * step.outcome.revision + 1 : Infinity
  }

  /** Among a call's alternatives, selects the one that matches the revision's changes. */
  #isMadeBy({ oneOf, request }: SearchStep, revision: number): boolean {
    if (oneOf === undefined) return true
    const changes = this.#log[revision] ?? []
    const puts = [...leavesOf(request)].filter((leaf) => leaf.type === 'put')
    const isMade = (key: string, value: string): boolean =>
      changes.some(({ type, kv }) => type === 'put' && kv.key === key && kv.value === value)
    return (
      puts.every((put) => put.ignoreValue || isMade(put.key, put.value)) &&
      puts.length >= countOfPuts(changes)
    )
  }
}

function countOfPuts(changes: readonly KvEvent[]): number {
  return changes.filter(({ type }) => type === 'put').length
}

/** One call may become several steps. */
function nameOf({ id, what }: Step): string {
  return `${id} ${what}`
}
