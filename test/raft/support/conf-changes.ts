/** Membership changes in tests: their encoding in entries, and a simple model of their effect. */

import type { ConfChange, ConfState, MemberId } from '../../../src/raft/types.ts'

export const EMPTY_CONF_STATE: ConfState = { voters: [], learners: [] }

export function confStateOf(
  voters: readonly MemberId[],
  learners: readonly MemberId[] = [],
): ConfState {
  return { voters: [...voters].sort(), learners: [...learners].sort() }
}

/** Encodes a change as text, such as `add-voter 4`. */
export function encodeConfChange(type: ConfChange['type'], id: MemberId): Uint8Array {
  return Buffer.from(`${type} ${id}`)
}

export function decodeConfChange(data: Uint8Array): ConfChange {
  const [type, id] = Buffer.from(data).toString().split(' ') as [ConfChange['type'], MemberId]
  return { type, id }
}

/** Returns the configuration after a change, or undefined if no voter would be left. */
export function changed(conf: ConfState, { type, id }: ConfChange): ConfState | undefined {
  const voters = new Set(conf.voters)
  const learners = new Set(conf.learners)
  voters.delete(id)
  learners.delete(id)
  if (type === 'add-voter') voters.add(id)
  if (type === 'add-learner') learners.add(id)
  return voters.size === 0 ? undefined : confStateOf([...voters], [...learners])
}
