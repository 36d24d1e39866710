/** Reaches a particular member through an endpoint that may be a load balancer. */

import { setTimeout as pause } from 'node:timers/promises'

/** With five members picked at random, one search in 600,000 fails. */
const ATTEMPTS_MAX = 60
/** An endpoint that has led to only one member this many times is taken for that member's own. */
const SAME_MEMBER_MAX = 16
const JITTER_MS = 10

export const ANOTHER_SERVER = 'another server answers at that address'

export interface Signed {
  /** The member that has answered, if the answer says so. */
  readonly memberId: string | undefined
}

/**
 * Repeats `ask`, which must open a new connection each time, until its answer is the wanted one.
 * Returns undefined if none is.
 */
export async function redialUntil<Answer extends Signed>(
  ask: () => Promise<Answer>,
  isWanted: (answer: Answer) => boolean,
): Promise<Answer | undefined> {
  const met = new Set<string | undefined>()
  for (let count = 0; count < (met.size > 1 ? ATTEMPTS_MAX : SAME_MEMBER_MAX); count++) {
    const answer = await ask()
    if (isWanted(answer)) return answer
    met.add(answer.memberId)
    // Callers that dial in step with a round robin would each meet the same member every time.
    await pause(Math.random() * JITTER_MS)
  }
  return undefined
}

/** Returns the answer of this member, or throws. Without an ID, any member will do. */
export async function answerOf<Answer extends Signed>(
  memberId: string | undefined,
  ask: () => Promise<Answer>,
): Promise<Answer> {
  if (memberId === undefined) return ask()
  const answer = await redialUntil(ask, (one) => (one.memberId ?? memberId) === memberId)
  if (answer === undefined) throw new Error(ANOTHER_SERVER)
  return answer
}
