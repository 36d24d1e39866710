/** Runs all checks on a history. */

import { checkElections } from './election-checks.ts'
import type { History } from './history.ts'
import { checkLeases, type LeaseCheckOptions } from './lease-checks.ts'
import { checkLocks } from './lock-checks.ts'
import { lostWrites } from './lost-writes.ts'
import { checkMembers } from './member-checks.ts'
import { checkRevisionOrder, type RevisionOrder } from './revision-order.ts'
import { checkSpace } from './space-checks.ts'
import type { Violation } from './violation.ts'
import { checkWatches } from './watch-checks.ts'
import { missingFromWriteLog } from './write-log.ts'

export interface CheckOptions {
  readonly leases?: LeaseCheckOptions
  /** The cluster converged at the end, so members and open watches must have everything. */
  readonly converged?: boolean
  /**
   * Requires every revision to be in the write log: a member's log or a watch of all keys. Any
   * other revision is undecided. Runs on real processes need this, because they have no other
   * witness of an acknowledged write that is never read.
   */
  readonly requireWriteLog?: boolean
}

export interface Verdict {
  readonly violations: readonly Violation[]
  /** Undecided questions. A history is correct if it has no violations and no unknowns. */
  readonly unknowns: readonly string[]
}

export function checkHistory(
  history: History,
  options: CheckOptions = {},
  order: RevisionOrder = checkRevisionOrder(history),
): Verdict {
  const { converged = false, leases = {}, requireWriteLog = false } = options
  const violations = [
    ...order.violations,
    ...checkMembers(history, order, { converged }),
    ...checkWatches(history.watches, order, { isComplete: converged }),
    ...checkLeases(history, order, leases),
    ...checkLocks(history, order, leases),
    ...checkElections(history, order),
    ...checkSpace(history),
  ]
  if (violations.length > 0) violations.push(...lostWrites(history, order))
  const missing = requireWriteLog ? missingFromWriteLog(history, order.model.revision) : undefined
  const unknowns = missing === undefined ? order.unknowns : [...order.unknowns, missing]
  return { violations, unknowns }
}
