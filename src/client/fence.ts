/** Recognizes standbys and their fences in the responses of etcd's API, which has no fields for them. */

import { AlarmType } from '../codec/etcdserverpb.ts'

/** `quorate promote` fences a source with a CORRUPT alarm for a made-up member whose id starts so. */
export const FENCE_START = 'fe'

/** The id ends with the attempt's number in eight digits, which a real member's hardly does. */
export function isFence(memberId: string, alarm: number): boolean {
  const isMadeUp = memberId.startsWith(FENCE_START) && memberId.slice(8, 12) === '0000'
  return alarm === AlarmType.CORRUPT && isMadeUp
}

/** Returns why a standby is unhealthy, from the `errors` of a member's status. */
export function standbyProblemIn(errors: readonly string[]): string | undefined {
  return errors.find((text) => text.startsWith('the standby '))
}
