/** Reaches a particular member through an endpoint that may be a load balancer. */

import { SerialQueue } from '../../base/serial-queue.ts'

/** With five members picked at random, one search in 600,000 fails. */
const ATTEMPTS_MAX = 60
/** An endpoint that has led to only one member this many times is taken for that member's own. */
const SAME_MEMBER_MAX = 16

/**
 * Searches at one endpoint take turns. In step with a round robin, each would always meet the same
 * member.
 */
const searches = new Map<string, SerialQueue>()

export const ANOTHER_SERVER = 'another server answers at that address'

export interface IdentifiedResponse {
  /** The member that has answered, if the answer says so. */
  readonly memberId: string | undefined
}

/**
 * Repeats `ask`, which must open a new connection to the endpoint each time, until its answer is
 * the wanted one. Returns undefined if none is.
 */
export async function redialUntil<Answer extends IdentifiedResponse>(
  endpoint: string,
  ask: () => Promise<Answer>,
  isWanted: (answer: Answer) => boolean,
): Promise<Answer | undefined> {
  // The first attempt does not queue, so that the timeouts of a silent endpoint do not add up.
  const first = await ask()
  if (isWanted(first)) return first
  const queue = searches.get(endpoint) ?? new SerialQueue()
  searches.set(endpoint, queue)
  return queue.run(async () => {
    const met = new Set([first.memberId])
    for (let count = 1; count < (met.size > 1 ? ATTEMPTS_MAX : SAME_MEMBER_MAX); count++) {
      const answer = await ask()
      if (isWanted(answer)) return answer
      met.add(answer.memberId)
    }
    return undefined
  })
}

/** Returns the answer of this member, or throws. Without an ID, any member will do. */
export async function answerOf<Answer extends IdentifiedResponse>(
  endpoint: string,
  memberId: string | undefined,
  ask: () => Promise<Answer>,
): Promise<Answer> {
  if (memberId === undefined) return ask()
  const answer = await redialUntil(endpoint, ask, (one) => (one.memberId ?? memberId) === memberId)
  if (answer === undefined) throw new Error(ANOTHER_SERVER)
  return answer
}
