/**
 * Decides which backups to keep: the last one in each of the newest N hours, days and weeks that
 * have a backup. History gets sparser with age, and a pause in backups deletes nothing.
 */

export interface Retention {
  readonly hourly: number
  readonly daily: number
  readonly weekly: number
}

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

export const DEFAULT_RETENTION = { hourly: 24, daily: 7, weekly: 4, revisionsMs: DAY_MS }

/** January 1, 1970 was a Thursday, and weeks begin on Monday. */
const DAYS_BEFORE_THURSDAY = 3

const PERIODS: Readonly<Record<keyof Retention, (timeMs: number) => number>> = {
  hourly: (timeMs) => Math.floor(timeMs / HOUR_MS),
  daily: (timeMs) => Math.floor(timeMs / DAY_MS),
  weekly: (timeMs) => Math.floor((timeMs / DAY_MS + DAYS_BEFORE_THURSDAY) / 7),
}

/** Returns the `times` (Unix milliseconds) to keep. The newest is always kept. */
export function keptTimes(times: readonly number[], retention: Retention): ReadonlySet<number> {
  const newestFirst = times.toSorted((a, b) => b - a)
  const kept = new Set(newestFirst.slice(0, 1))
  for (const [name, periodOf] of Object.entries(PERIODS)) {
    const periods = new Set<number>()
    for (const time of newestFirst) {
      const period = periodOf(time)
      if (periods.has(period)) continue
      if (periods.size === retention[name as keyof Retention]) break
      periods.add(period)
      kept.add(time)
    }
  }
  return kept
}
