/**
 * Subjects do not record their calls, but the checkers need a call for every revision. So each
 * change that a watch saw under the subjects' prefix counts as a call with unknown outcome.
 */

import type { History, KvEvent, Operation, Request } from '../../sim/check/history.ts'

/** Sorts before the load's keys, so that none of its ranges includes these. */
export const SUBJECT_PREFIX = '/subjects/'

/** The server chooses the IDs of the subjects' leases, and all other clients use small ones. */
const FIRST_CHOSEN_LEASE = 2n ** 32n

export function withSubjectWrites(history: History): History {
  const responses = history.watches.flatMap((watch) => watch.responses)
  const changes = new Map<number, Pick<Operation, 'request' | 'returnedAt'>>()
  for (const { at, events = [] } of responses) {
    for (const event of events.filter(({ kv }) => kv.key.startsWith(SUBJECT_PREFIX))) {
      changes.set(event.kv.modRevision, { request: requestOf(event), returnedAt: at })
    }
  }
  let id = history.operations.reduce((highest, one) => Math.max(highest, one.id), 0)
  const writes = [...changes.values()].map((change): Operation => ({
    ...change,
    id: ++id,
    client: 'subject',
    member: 'any',
    calledAt: 0,
    outcome: { type: 'unknown' },
  }))
  // The run revokes the leases that subjects leave behind, but it has not seen their grants.
  const others = history.operations.filter(
    ({ request }) => request.type !== 'lease-revoke' || request.lease < FIRST_CHOSEN_LEASE,
  )
  return { ...history, operations: [...others, ...writes] }
}

function requestOf({ type, kv: { key, value, lease } }: KvEvent): Request {
  return type === 'delete' ? { type, key } : { type, key, value, ...(lease && { lease }) }
}
