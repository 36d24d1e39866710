/** The table and the last line of `features`. */

import { count, fixed, table } from '../report/table.ts'
import type { Options } from '../options.ts'
import type { Sample } from './sample.ts'
import type { Growth } from './verdict.ts'

export interface FeatureRow {
  readonly name: string
  /** Absent if a job of the row's cycle has failed. */
  readonly growth?: Growth
  /** The large store's samples of etcd and the baseline, by their labels. */
  readonly others: Readonly<Record<string, Sample>>
  readonly faults: readonly string[]
}

export function featuresTable(rows: readonly FeatureRow[], { keys, seed }: Options): string {
  const labels = [...new Set(rows.flatMap(({ others }) => Object.keys(others)))]
  const head = [
    ...['job', 'reach', 'usual CPU', 'large CPU', 'crowded CPU', 'time', 'peak MiB'],
    ...labels.flatMap((label) => [`CPU ÷ ${label}`, 'time ÷']),
    'verdict',
  ]
  const lines = rows.map(({ name, growth, others, faults }) => {
    const figures =
      growth === undefined
        ? []
        : figuresOf(
            growth,
            labels.map((one) => others[one]),
          )
    const cells = head.slice(2).map((_, column) => figures[column] ?? '')
    return [name, ...cells, faults.length === 0 ? 'ok' : 'FAILED']
  })
  const failed = rows.filter(({ faults }) => faults.length > 0)
  return [
    `Seed ${seed}. The usual size has ${count(keys / 10)} short keys, and the large one ${count(keys)}.`,
    'Times are in ms, and pairs are client + server. "time" is the elapsed time; from there on, columns are for the large size.',
    'A row is ok if its CPU time grows at most 15 times with the size, and 2 times with data beyond its reach.',
    'The crowded store has the usual data among other keys. The reach is the data that a job may grow with.',
    '',
    table(head, lines, { names: 2 }),
    '',
    ...failed.map(({ name, faults }) => `- ${name}: ${faults.join('; ')}`),
    `${rows.length - failed.length} of ${rows.length} rows passed`,
  ].join('\n')
}

export function progressLine({ name, growth, faults }: FeatureRow): string {
  const figures = growth === undefined ? [] : [`${cpuPair(growth.large)} ms`]
  return `${name}: ${[...figures, ...faults].join('; ')}`
}

function figuresOf(growth: Growth, others: readonly (Sample | undefined)[]): string[] {
  const { reach, usual, large, crowded } = growth
  const ratios = (other: Sample | undefined): string[] =>
    other === undefined
      ? ['', '']
      : [fixed(cpuOf(large) / cpuOf(other), 2), fixed(large.wallMs / other.wallMs, 2)]
  return [
    reach,
    ...[usual, large, crowded].map(cpuPair),
    millis(large.wallMs),
    [large.client, large.server].map(({ peakBytes }) => count(peakBytes / 2 ** 20)).join(' + '),
    ...others.flatMap(ratios),
  ]
}

function cpuOf({ client, server }: Sample): number {
  return client.cpuMs + server.cpuMs
}

function cpuPair(sample: Sample | undefined): string {
  return sample ? `${millis(sample.client.cpuMs)} + ${millis(sample.server.cpuMs)}` : ''
}

function millis(value: number): string {
  return value < 10 ? fixed(value, value < 1 ? 2 : 1) : count(value)
}
