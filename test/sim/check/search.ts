/**
 * Checks linearizability by search: it looks for an order of the calls, each between its start and
 * its return, in which a store gives every response. It assumes no order, and ignores revisions
 * unless `revisions` says otherwise, so it also works when the revisions are wrong.
 *
 * To keep long histories cheap, it splits them into independent components (`components.ts`), and
 * cuts each component at the moments when no call is open (`segments.ts`). A range over otherwise
 * unconnected components is checked per component.
 */

import { componentsOf } from './components.ts'
import type { History } from './history.ts'
import { Hints, type HintedOrder } from './hints.ts'
import { unwrittenValues } from './local-values.ts'
import { checkRevisionOrder } from './revision-order.ts'
import { exactRules, valueRules } from './search-rules.ts'
import { exactSteps, valueSteps } from './search-steps.ts'
import { searchSegments, type PartVerdict, type SegmentOptions } from './segments.ts'
import type { Violation } from './violation.ts'

export interface SearchOptions extends Partial<SegmentOptions> {
  /** The cluster converged, so each final state counts as one more read. */
  readonly converged?: boolean
  /** With 'judged', all calls form one search, in which every revision must fit too. */
  readonly revisions?: 'ignored' | 'judged'
  /** An order to try first, if one has been computed. */
  readonly order?: HintedOrder
}

export type SearchVerdict = SearchCounts &
  (
    | { readonly type: 'linearizable' }
    | { readonly type: 'violated'; readonly violation: Violation }
    /** The budget ran out without finding a violation. */
    | { readonly type: 'unknown'; readonly undecided: number }
  )

export interface SearchCounts {
  readonly visited: number
  /** The number of pieces that the history was split into. */
  readonly parts: number
  readonly segments: number
}

const MAX_VISITED = 1_000_000

export function searchLinearization(history: History, options: SearchOptions = {}): SearchVerdict {
  const { maxVisited = MAX_VISITED, converged = false, revisions = 'ignored' } = options
  const hints = new Hints(options.order ?? checkRevisionOrder(history))
  if (revisions === 'judged') {
    const steps = exactSteps(history, converged)
    const verdict = searchSegments(steps, exactRules(steps), hints, { maxVisited })
    return summary([verdict])
  }
  const [unwritten] = unwrittenValues(history)
  if (unwritten !== undefined) {
    return { type: 'violated', violation: unwritten, visited: 0, parts: 0, segments: 0 }
  }
  const verdicts: PartVerdict[] = []
  let visited = 0
  for (const steps of componentsOf(valueSteps(history, converged))) {
    const verdict = searchSegments(steps, valueRules(steps), hints, {
      ...options,
      maxVisited: maxVisited - visited,
    })
    verdicts.push(verdict)
    visited += verdict.visited
    if (verdict.type === 'violated') break
  }
  return summary(verdicts)
}

function summary(verdicts: readonly PartVerdict[]): SearchVerdict {
  const sum = (count: (one: PartVerdict) => number): number =>
    verdicts.reduce((total, one) => total + count(one), 0)
  const counts = {
    visited: sum(({ visited }) => visited),
    segments: sum(({ segments }) => segments),
    parts: verdicts.length,
  }
  for (const verdict of verdicts) {
    if (verdict.type === 'violated')
      return { ...counts, type: 'violated', violation: verdict.violation }
  }
  const undecided = verdicts.filter(({ type }) => type === 'unknown').length
  return undecided > 0
    ? { ...counts, type: 'unknown', undecided }
    : { ...counts, type: 'linearizable' }
}
