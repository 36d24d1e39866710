/** Reads the deferred parts of an outcome into its response, as the responding member does. */

import type { Outcome } from '../../../src/server/errors.ts'

export function completed<Response>(outcome: Outcome<Response>): Outcome<Response> {
  if (!outcome.ok || outcome.deferred === undefined) return outcome
  const { deferred, ...whole } = outcome
  for (const values of deferred) {
    const all: Uint8Array[] = []
    for (let next = values.next(3); next !== undefined; next = values.next(3)) all.push(...next)
    Object.assign(values.response, { [values.field]: all })
  }
  return whole
}
