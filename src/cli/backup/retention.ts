/**
 * Which backups stay. Time is cut into hours, days and weeks; of each of the newest so many that have a
 * backup, the last one is kept. So history thins out with its age, and a pause takes nothing away.
 */

export interface Retention {
  readonly hourly: number
  readonly daily: number
  readonly weekly: number
}

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** The first day of 1970 was a Thursday, and weeks begin on Mondays. */
const DAYS_BEFORE_THURSDAY = 3

const PERIODS: Readonly<Record<keyof Retention, (timeMs: number) => number>> = {
  hourly: (timeMs) => Math.floor(timeMs / HOUR_MS),
  daily: (timeMs) => Math.floor(timeMs / DAY_MS),
  weekly: (timeMs) => Math.floor((timeMs / DAY_MS + DAYS_BEFORE_THURSDAY) / 7),
}

/** The part of `times` (milliseconds since 1970, UTC) that is kept. The newest always is. */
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
