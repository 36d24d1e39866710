/** Judges whether a member's resources level off, and prints their table. */

import { count, median, table } from '../report/table.ts'

export interface Resources {
  /** RssAnon. */
  readonly memoryMiB: number
  readonly openFiles: number
  readonly diskMiB: number
}

/** A member's medians during one tenth of the work. */
export interface Level extends Resources {
  /** The live heap at the end of that tenth. It is not measured for etcd. */
  readonly heapMiB?: number | undefined
}

export interface GrowthSample {
  readonly target: string
  readonly churn: string
  /** For example "2,000,000 distinct keys". */
  readonly work: string
  readonly seconds: number
  /** The levels of each member. The first leader comes first. */
  readonly members: readonly (readonly Level[])[]
}

/** A rise is noise up to `slack`, or up to the share `tolerance` of the level if that is more. */
interface Noise {
  readonly slack: number
  readonly tolerance: number
}

export const MEASURES = [
  // This includes garbage and what the allocator keeps of a burst, so it shows only a large leak.
  { key: 'memoryMiB', title: 'memory MiB', slack: 4, tolerance: 0.25 },
  { key: 'openFiles', title: 'open files', slack: 5, tolerance: 0.05 },
  { key: 'diskMiB', title: 'disk MiB', slack: 16, tolerance: 0.05 },
] as const

const LIVE_HEAP = { key: 'heapMiB', title: 'live heap MiB', slack: 4, tolerance: 0.05 } as const

export const TENTHS = 10

/** The width of each of the two windows, and so the distance between them. */
export const WINDOW_TENTHS = 3

/** Returns the medians of the last two windows. The tenths before them are the warm-up. */
export function lastLevels(tenths: readonly number[]): { from: number; to: number } {
  return {
    from: median(tenths.slice(-2 * WINDOW_TENTHS, -WINDOW_TENTHS)),
    to: median(tenths.slice(-WINDOW_TENTHS)),
  }
}

export function levelsOff(tenths: readonly number[], { slack, tolerance }: Noise): boolean {
  const { from, to } = lastLevels(tenths)
  return to - from <= Math.max(slack, from * tolerance)
}

interface Verdict {
  readonly title: string
  readonly member: string
  readonly values: readonly number[]
  readonly isLevel: boolean
}

function verdictsOf({ members }: GrowthSample): Verdict[] {
  return [LIVE_HEAP, ...MEASURES].flatMap(({ key, title, ...noise }) =>
    members.flatMap((tenths, index) => {
      const values = tenths.flatMap((level) => level[key] ?? [])
      if (values.length === 0) return []
      const member = index === 0 ? 'leader' : `follower ${index}`
      return { title, member, values, isLevel: levelsOff(values, noise) }
    }),
  )
}

export function allLevelOff(sample: GrowthSample): boolean {
  return verdictsOf(sample).every(({ isLevel }) => isLevel)
}

export function mediansOf(readings: readonly Resources[]): Resources {
  const of = (key: keyof Resources): number => median(readings.map((reading) => reading[key]))
  return { memoryMiB: of('memoryMiB'), openFiles: of('openFiles'), diskMiB: of('diskMiB') }
}

export function growthTables(samples: readonly GrowthSample[]): string {
  const shares = Array.from({ length: TENTHS }, (_, tenth) => `${(tenth + 1) * 10} %`)
  const head = ['resource', 'member', ...shares, 'levels off']
  const tables = samples.map((sample) => {
    const { target, work, seconds } = sample
    const rows = verdictsOf(sample).map(({ title, member, values, isLevel }) => [
      title,
      member,
      ...values.map(count),
      isLevel ? 'yes' : 'NO',
    ])
    return `${target}: ${work} in ${count(seconds)} s\n\n${table(head, rows, { names: 2 })}`
  })
  return tables.join('\n\n')
}
