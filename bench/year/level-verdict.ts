/**
 * Judges whether measurements end level. Under this light load, a tolerance that grows with the
 * level would hide a fast leak: 5% of 200 MiB between the windows is 34 MiB an hour.
 */

import { lastLevels, TENTHS, WINDOW_TENTHS } from '../growth/levels.ts'
import { fixed } from '../report/table.ts'
import { judged, notRun, type Check } from './verdict.ts'

export interface Reading {
  readonly atMs: number
  readonly value: number
}

export interface Period {
  readonly fromMs: number
  readonly toMs: number
}

export interface Measure {
  readonly title: string
  /** A rise of up to this much is noise. */
  readonly slack: number
  /** Reduces the readings of one tenth to a figure. */
  readonly summary: (values: readonly number[]) => number
}

const READINGS_MIN = 3
const HOUR_MS = 3_600_000

/** `series` has the readings of each member or client, by its name. */
export function judgeLevel(
  { title, slack, summary }: Measure,
  series: ReadonlyMap<string, readonly Reading[]>,
  period: Period,
): Check {
  const name = `level: ${title}`
  const hoursApart = ((period.toMs - period.fromMs) / HOUR_MS) * (WINDOW_TENTHS / TENTHS)
  const slopeOf = (rise: number): string => `${fixed(rise / hoursApart, 1)}/h`
  const figures: string[] = []
  let isLevel = true
  for (const [subject, readings] of series) {
    const groups = tenthsOf(readings, period)
    if (groups.some((values) => values.length < READINGS_MIN)) {
      return notRun(name, `${subject} has too few readings after the last restart`)
    }
    const { from, to } = lastLevels(groups.map((values) => summary(values)))
    const isRising = to - from > slack
    const course = `${fixed(from, 1)} → ${fixed(to, 1)} at ${slopeOf(to - from)}`
    figures.push(`${subject} ${course}${isRising ? ' (still rising)' : ''}`)
    if (isRising) isLevel = false
  }
  const evidence = `${figures.join(', ')}; limit ${slopeOf(slack)}`
  return judged(name, isLevel ? [] : [evidence], series.size, evidence)
}

export function p99(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(values.length * 0.99) - 1]!
}

function tenthsOf(readings: readonly Reading[], { fromMs, toMs }: Period): number[][] {
  const tenths = Array.from({ length: TENTHS }, (): number[] => [])
  for (const { atMs, value } of readings) {
    if (atMs < fromMs || atMs >= toMs) continue
    tenths[Math.floor(((atMs - fromMs) / (toMs - fromMs)) * TENTHS)]!.push(value)
  }
  return tenths
}
