/**
 * Says how much history a limit allows: all the room that the live keys leave below a mark.
 *
 * Recent history is never dropped while there is room, so a backup or a standby that is away keeps
 * its place, and no member has to know where any reader is.
 */

import type { KeyRange } from '../../base/key-range.ts'
import type { LiveSize } from '../../mvcc/live-size.ts'

export interface SpaceLimit {
  /** Identifies the limit from one check to the next. */
  readonly name: string
  readonly range: KeyRange
  readonly limitBytes: number
  readonly usedBytes: number
  /** Returns what `usedBytes` would be without any history. */
  readonly liveBytes: (live: LiveSize) => number
  /** Caps history at this share of the limit, however much room the live keys leave. */
  readonly historyShareMax?: number
}

/**
 * History may fill a limit up to its `mark`, and may always take the share `min`. The store's mark
 * is below the 80% at which doctor and the alerts warn.
 */
const STORE_SHARES = { mark: 0.75, min: 0.01 }
/** A compaction for one folder costs all others their history, so its alert comes first. */
const FOLDER_SHARES = { mark: 0.9, min: 0.1 }

/** Returns the share of the history that exceeds what this limit allows. */
export function excessOf(limit: SpaceLimit, liveBytes: number): number {
  const { limitBytes, usedBytes, historyShareMax = 1 } = limit
  const allowedBytes = limitBytes * Math.min(allowedShare(limit, liveBytes), historyShareMax)
  const historyBytes = usedBytes - liveBytes
  return historyBytes > allowedBytes ? 1 - allowedBytes / historyBytes : 0
}

/** Whether excess history has taken half of the room that the mark keeps free for new writes. */
export function isNearlyFull(limit: SpaceLimit, liveBytes: number): boolean {
  const { limitBytes, usedBytes } = limit
  return usedBytes > (liveBytes + limitBytes * allowedShare(limit, liveBytes) + limitBytes) / 2
}

/** Whether this limit is beyond its mark, and would raise the NOSPACE alarm if it filled up. */
export function nearsAlarm({ range, limitBytes, usedBytes }: SpaceLimit): boolean {
  return range.type === 'all' && usedBytes > STORE_SHARES.mark * limitBytes
}

function allowedShare({ range, limitBytes }: SpaceLimit, liveBytes: number): number {
  const { mark, min } = range.type === 'all' ? STORE_SHARES : FOLDER_SHARES
  return Math.max(mark - liveBytes / limitBytes, min)
}
