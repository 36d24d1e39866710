/** Judges whether measurements end level, by the rule of `soak --growth`. */

import { levelsOff, TENTHS } from '../growth/levels.ts'
import { fixed, median } from '../report/table.ts'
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

/** `series` has the readings of each member or client, by its name. */
export function judgeLevel(
  { title, slack, summary }: Measure,
  series: ReadonlyMap<string, readonly Reading[]>,
  period: Period,
): Check {
  const name = `level: ${title}`
  const figures: string[] = []
  let isLevel = true
  for (const [subject, readings] of series) {
    const groups = tenthsOf(readings, period)
    if (groups.some((values) => values.length < READINGS_MIN)) {
      return notRun(name, `${subject} has too few readings after the last restart`)
    }
    const tenths = groups.map((values) => summary(values))
    const [from, to] = [tenths.slice(-6, -3), tenths.slice(-3)].map((it) => fixed(median(it), 1))
    const isRising = !levelsOff(tenths, slack)
    figures.push(`${subject} ${from} → ${to}${isRising ? ' (still rising)' : ''}`)
    if (isRising) isLevel = false
  }
  const evidence = figures.join(', ')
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
