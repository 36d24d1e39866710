/** Judges whether a member's resources level off, and prints their table. */

import { count, median, table } from '../report/table.ts'

export interface Resources {
  /** RssAnon. */
  readonly memoryMiB: number
  readonly openFiles: number
  readonly diskMiB: number
}

export interface GrowthSample {
  readonly target: string
  readonly churn: string
  /** For example "2,000,000 distinct keys". */
  readonly work: string
  readonly seconds: number
  /** The medians of each tenth of the work, for each member. The first leader comes first. */
  readonly members: readonly (readonly Resources[])[]
}

/** A rise of up to `slack` is noise, even where it exceeds `TOLERANCE`. */
export const MEASURES = [
  { key: 'memoryMiB', title: 'memory MiB', slack: 4 },
  { key: 'openFiles', title: 'open files', slack: 5 },
  { key: 'diskMiB', title: 'disk MiB', slack: 16 },
] as const

export const TENTHS = 10
const TOLERANCE = 0.05

/** The width of each of the two windows, and so the distance between them. */
export const WINDOW_TENTHS = 3

/** Returns the medians of the last two windows. The tenths before them are the warm-up. */
export function lastLevels(tenths: readonly number[]): { from: number; to: number } {
  return {
    from: median(tenths.slice(-2 * WINDOW_TENTHS, -WINDOW_TENTHS)),
    to: median(tenths.slice(-WINDOW_TENTHS)),
  }
}

export function levelsOff(tenths: readonly number[], slack: number): boolean {
  const { from, to } = lastLevels(withoutLoneStep(tenths.slice(-2 * WINDOW_TENTHS)))
  return to - from <= Math.max(slack, from * TOLERANCE)
}

/**
 * Limits each rise to the second largest change. The allocator keeps what one burst took, so memory
 * can rise by one step at any time. A leak rises more than once.
 */
function withoutLoneStep(values: readonly number[]): number[] {
  const changes = values.slice(1).map((value, index) => value - values[index]!)
  const limit = changes.map(Math.abs).toSorted((a, b) => b - a)[1]!
  const result = [values[0]!]
  for (const change of changes) result.push(result.at(-1)! + Math.min(change, limit))
  return result
}

export function allLevelOff({ members }: GrowthSample): boolean {
  return members.every((tenths) =>
    MEASURES.every(({ key, slack }) =>
      levelsOff(
        tenths.map((resources) => resources[key]),
        slack,
      ),
    ),
  )
}

export function mediansOf(readings: readonly Resources[]): Resources {
  const of = (key: keyof Resources): number => median(readings.map((reading) => reading[key]))
  return { memoryMiB: of('memoryMiB'), openFiles: of('openFiles'), diskMiB: of('diskMiB') }
}

export function growthTables(samples: readonly GrowthSample[]): string {
  const shares = Array.from({ length: TENTHS }, (_, tenth) => `${(tenth + 1) * 10} %`)
  const head = ['resource', 'member', ...shares, 'levels off']
  const tables = samples.map(({ target, work, seconds, members }) => {
    const rows = MEASURES.flatMap(({ key, title, slack }) =>
      members.map((tenths, index) => {
        const values = tenths.map((resources) => resources[key])
        const member = index === 0 ? 'leader' : `follower ${index}`
        return [title, member, ...values.map(count), levelsOff(values, slack) ? 'yes' : 'NO']
      }),
    )
    return `${target}: ${work} in ${count(seconds)} s\n\n${table(head, rows, { names: 2 })}`
  })
  return tables.join('\n\n')
}
