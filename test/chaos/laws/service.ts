/**
 * The law of service: while a fault lasts, everybody whom it does not touch is served in bounded
 * time, as long as a majority can reach each other by any address that one of them knows.
 */

import { withTimeout } from '../../support/processes/child-process.ts'
import { until } from '../../support/until.ts'
import type { Duty, Touch } from '../ports.ts'

/**
 * Returns the founders that must be served. A membership change may be under way, so both the
 * founders and everyone who ever joined need a majority. Both ends of a cut link are excused,
 * because either may lead, even one that a fault has touched.
 */
export function membersToServe<Member>(
  founders: readonly Member[],
  everyone: readonly Member[],
  touches: readonly Touch<Member>[],
): Member[] {
  const touched = touches.flatMap(({ members = [] }) => members)
  const isUntouched = (member: Member): boolean => !touched.includes(member)
  const cuts = touches.flatMap(({ links = [] }) => links)
  const cutsOfUntouched = cuts.filter((ends) => ends.every(isUntouched))
  const hasMajority = (voters: readonly Member[]): boolean =>
    voters.filter(isUntouched).length - cutsOfUntouched.length > voters.length / 2
  if (!hasMajority(founders) || !hasMajority(everyone)) return []
  return founders.filter((member) => isUntouched(member) && !cuts.flat().includes(member))
}

/** Tries each duty until it is met, and returns a sentence for each that misses the bound. */
export async function unmetDuties(duties: readonly Duty[], boundMs: number): Promise<string[]> {
  const sentences = await Promise.all(duties.map((duty) => breachOf(duty, boundMs)))
  return sentences.filter((sentence) => sentence !== undefined)
}

async function breachOf({ party, attempt }: Duty, boundMs: number): Promise<string | undefined> {
  let reason = 'no response'
  const isMet = async (): Promise<boolean> => {
    try {
      await attempt()
      return true
    } catch (error) {
      reason = error instanceof Error ? error.message : String(error)
      return false
    }
  }
  const attempts = until(party, isMet, boundMs).catch(() => false)
  if ((await withTimeout(attempts, boundMs)) === true) return undefined
  return `${party} was not served within ${boundMs} ms (${reason})`
}
