/**
 * Checks the space quota. After a NOSPACE error, no request that needs space succeeds until an
 * alarm is disarmed. Requests that need no space never get that error.
 *
 *     put ├──── no space ┤         ├ put ┤ ok: wrong, unless a disarm overlaps the time between
 */

import type { History, Operation, Request } from './history.ts'
import { describeOperation, leavesOf } from './steps.ts'
import { Growth } from './timeline.ts'
import type { Violation } from './violation.ts'

export function checkSpace({ operations }: History): Violation[] {
  // By return time: the latest start of a call that hit the alarm.
  const alarms = new Growth(
    operations
      .filter(metAlarm)
      .map(({ calledAt, returnedAt }) => ({ at: returnedAt, revision: calledAt })),
  )
  // By start time: the latest time at which a disarm may have taken effect.
  const disarmings = new Growth(
    operations.filter(mayDisarm).map(({ calledAt, returnedAt, outcome }) => ({
      at: calledAt,
      revision: outcome.type === 'unknown' ? Infinity : returnedAt,
    })),
  )
  return operations.flatMap((operation): Violation[] => {
    const { id, request, outcome, calledAt, returnedAt } = operation
    if (outcome.type === 'failed' && outcome.error === 'no-space' && !needsSpace(request)) {
      const sentence = `${describeOperation(operation)} was refused for lack of space, though it needs none`
      return [{ kind: 'space-not-needed', sentence, operations: [id] }]
    }
    if (outcome.type !== 'ok' || !needsSpace(request)) return []
    const alarmedAt = alarms.before(calledAt)
    if (alarmedAt <= disarmings.until(returnedAt)) return []
    const sentence = `${describeOperation(operation)} was acknowledged, though there was no space since a call at ${alarmedAt}, and no alarm was disarmed`
    return [{ kind: 'space-ignored', sentence, operations: [id] }]
  })
}

/** A put in either branch counts. A lock may have written its key before the alarm. */
export function needsSpace(request: Request): boolean {
  switch (request.type) {
    case 'put':
    case 'lease-grant':
    case 'proclaim':
      return true
    case 'txn':
      return [...leavesOf(request)].some(({ type }) => type === 'put')
    default:
      return false
  }
}

function metAlarm({ request, outcome }: Operation): boolean {
  if (outcome.type === 'failed') return outcome.error === 'no-space'
  if (outcome.type !== 'ok' || outcome.result.type !== 'alarm') return false
  const isLook = request.type === 'alarm' && request.disarms === undefined
  return isLook && outcome.result.withoutSpace.length > 0
}

function mayDisarm({ request, outcome }: Operation): boolean {
  return request.type === 'alarm' && request.disarms !== undefined && outcome.type !== 'failed'
}
