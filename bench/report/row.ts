/** A row of the comparison with etcd: one figure for each server, and the ratio to aim for. */

import type { Target } from '../servers/server-process.ts'
import { count, fixed, median, table } from './table.ts'

export interface Row extends Unit {
  readonly name: string
  /** The heading of this row and its neighbors. */
  readonly section?: string
  /** Ours ÷ etcd's: a minimum, or a maximum where less is better. */
  readonly aim: number
  /** Keyed by the server's label. */
  readonly figures: Readonly<Record<string, number>>
  /** The CPU time of all members per call, in µs. */
  readonly cpuMicros?: Readonly<Record<string, number>>
  /** The labels of the servers on which a call failed. They have no figure. */
  readonly failed?: readonly string[]
}

export interface Unit {
  readonly unit: string
  readonly isLessBetter: boolean
}

export const RATE: Unit = { unit: '/s', isLessBetter: false }
export const MICROS: Unit = { unit: 'µs', isLessBetter: true }
export const MEMORY: Unit = { unit: 'MiB', isLessBetter: true }
export const TIME: Unit = { unit: 'ms', isLessBetter: true }

export function rowOf<S extends { readonly target: string }>(
  name: string,
  unit: Unit,
  aim: number,
  samples: readonly S[],
  pick: (sample: S) => number,
): Row {
  return { name, ...unit, aim, figures: mediansOf(samples, pick) }
}

/** Returns each server's median, by its label. */
export function mediansOf<S extends { readonly target: string }>(
  samples: readonly S[],
  pick: (sample: S) => number,
): Record<string, number> {
  const figures: Record<string, number> = {}
  for (const label of new Set(samples.map(({ target }) => target))) {
    figures[label] = median(samples.filter(({ target }) => target === label).map(pick))
  }
  return figures
}

/** Returns ours ÷ theirs, or undefined if one of them has no figure. */
export function ratioOf(
  { figures }: Pick<Row, 'figures'>,
  ours: string,
  theirs: string,
): number | undefined {
  const [own, other] = [figures[ours], figures[theirs]]
  return own === undefined || other === undefined ? undefined : own / other
}

export function isReached({ aim, isLessBetter }: Row, ratio: number): boolean {
  return isLessBetter ? ratio <= aim : ratio >= aim
}

export function figureText({ unit }: Unit, value: number | undefined): string {
  if (value === undefined) return '-'
  const text = value < 100 ? fixed(value, 1) : count(value)
  return unit.startsWith('/') ? `${text}${unit}` : `${text} ${unit}`
}

/** Compares the first target, which is our build, with each of the others. */
export function rowsTable(targets: readonly Target[], rows: readonly Row[]): string {
  const [ours = '', ...others] = targets.map(({ label }) => label)
  const hasCpu = rows.some(({ cpuMicros }) => cpuMicros !== undefined)
  const pair = (figure: string, cpu: string): string[] => (hasCpu ? [figure, cpu] : [figure])
  const figures = (row: Row, label: string): string[] => {
    const cpuMicros = row.cpuMicros?.[label]
    return pair(
      row.failed?.includes(label) === true ? 'failed' : figureText(row, row.figures[label]),
      cpuMicros === undefined ? '' : count(cpuMicros),
    )
  }
  const head = [
    '',
    ...pair(ours, 'CPU µs'),
    ...others.flatMap((label) => [...pair(label, 'CPU µs'), 'ratio']),
    'aim',
  ]
  const lines = rows.flatMap((row, i) => {
    const line = [
      row.name,
      ...figures(row, ours),
      ...others.flatMap((label) => [
        ...figures(row, label),
        fixed(ratioOf(row, ours, label) ?? NaN, 2),
      ]),
      `${row.isLessBetter ? '≤' : '≥'} ${row.aim}`,
    ]
    if (row.section === rows[i - 1]?.section) return [line]
    return [
      head.map((_, column) => (column === 0 ? `**${row.section ?? 'our own generator'}**` : '')),
      line,
    ]
  })
  return table(head, lines, { names: 1 })
}
