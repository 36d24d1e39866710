/** Recognizes a promotion's fence among a cluster's alarms. */

import { AlarmType } from '../codec/etcdserverpb.ts'

/** `quorate promote` fences a source with a CORRUPT alarm for a made-up id with this prefix. */
export const FENCE_START = 'fe'

/** A fence's id ends with a small attempt number in eight digits, so it has four zeros there. */
export function isFence(memberId: string, alarm: number): boolean {
  const isMadeUp = memberId.startsWith(FENCE_START) && memberId.slice(8, 12) === '0000'
  return alarm === AlarmType.CORRUPT && isMadeUp
}
