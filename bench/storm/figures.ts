/** The figures of a storm, and their table. */

import { count, fixed, table } from '../report/table.ts'
import { UNITS } from './storms.ts'
import type { Load } from './storms.ts'

/** A write of the bystander, or a probe of all members' health. */
export interface Call {
  /** In milliseconds since 1970. */
  readonly plannedAt: number
  /** From the planned time to the response or the failure. */
  readonly ms: number
  readonly error?: string
}

export interface Summary {
  readonly leasesLost: number
  /** The error that ended each lost watch of the bystander. A closed connection ends its watch. */
  readonly lostWatches: readonly string[]
  readonly missedEvents: number
  /** The increase of the Raft term, so a handover counts too. */
  readonly elections: number
}

export interface Work {
  readonly load: Load
  readonly done: number
  readonly missedEvents: number
  /** The number of failed calls for each message. */
  readonly errors: Readonly<Record<string, number>>
}

export interface Figures extends Summary {
  /** The storm's start, in milliseconds since 1970. */
  readonly startedAt: number
  readonly writes: readonly Call[]
  readonly probes: readonly Call[]
  /** The highest RssAnon of each member. */
  readonly peakBytes: readonly number[]
  readonly isKilled: boolean
  /** Whether a member exited for any reason, such as a full heap. */
  readonly hasExited: boolean
  readonly work: readonly Work[]
  /** The CPU time of the storm's clients, which share the cores with the members. */
  readonly clientCpuSeconds: number
  /** Undefined if the cluster did not recover within `RECOVERY_LIMIT_MS`. */
  readonly recoveryMs: number | undefined
  /** The end of each member's log. */
  readonly logs: readonly string[]
}

export interface StormSample {
  readonly storm: string
  readonly target: string
  /** A word for a storm without figures. */
  readonly result: Figures | 'skipped' | 'failed'
  readonly notes: readonly string[]
}

export const RECOVERY_LIMIT_MS = 20_000
export const CALL_PERIOD_MS = 100
const NORMAL_MS = 100
const NORMAL_CALLS = 10

/**
 * Returns the time from `from` until writes and probes are both fast for a second. A call that is
 * still pending is absent from its list, and so leaves that second incomplete.
 */
export function recoveryMs(
  writes: readonly Call[],
  probes: readonly Call[],
  from: number,
): number | undefined {
  const series = [writes, probes].map((calls) =>
    calls.filter(({ ms, error }) => error === undefined && ms < NORMAL_MS),
  )
  for (let elapsed = 0; elapsed <= RECOVERY_LIMIT_MS; elapsed += CALL_PERIOD_MS) {
    const start = from + elapsed
    const end = start + NORMAL_CALLS * CALL_PERIOD_MS
    const isInside = ({ plannedAt }: Call): boolean => plannedAt >= start && plannedAt < end
    if (series.every((calls) => calls.filter(isInside).length >= NORMAL_CALLS)) return elapsed
  }
  return undefined
}

/** By the nearest rank. A failed call counts with the time that it took to fail. */
export function percentileMs(calls: readonly Call[], percent: number): number {
  const sorted = calls.map(({ ms }) => ms).sort((a, b) => a - b)
  return sorted[Math.ceil((sorted.length * percent) / 100) - 1] ?? Number.NaN
}

/**
 * Whether the cluster kept all its members, the bystander's leases and watches, and delivered every
 * event.
 */
export function hasHeld(figures: Figures): boolean {
  const { isKilled, hasExited, leasesLost, lostWatches, work } = figures
  if (isKilled || hasExited || leasesLost > 0 || lostWatches.length > 0) return false
  return [figures, ...work].every(({ missedEvents }) => missedEvents === 0)
}

const HEAD = [
  ...['storm', 'server', 'useful work', 'leases lost', 'elections', 'p50 ms', 'p99 ms'],
  ...['failed writes', 'peak MiB', 'normal after'],
]

export function stormTable(samples: readonly StormSample[]): string {
  const notes = samples.flatMap((sample) =>
    notesOf(sample).map((note) => `- ${sample.storm}, ${sample.target}: ${note}`),
  )
  const rows = samples.map((sample) => {
    const cells = [sample.storm, sample.target, ...cellsOf(sample.result)]
    return HEAD.map((_, column) => cells[column] ?? '')
  })
  return [table(HEAD, rows, { names: 3 }), notes.join('\n')].join('\n\n').trimEnd()
}

function cellsOf(result: StormSample['result']): string[] {
  if (typeof result === 'string') return [result]
  const { work, writes, recoveryMs: recovery } = result
  return [
    work.length > 1 ? 'see below' : workText(work) || '-',
    count(result.leasesLost),
    count(result.elections),
    count(percentileMs(writes, 50)),
    count(percentileMs(writes, 99)),
    count(writes.filter(({ error }) => error !== undefined).length),
    result.isKilled ? 'killed' : count(Math.max(...result.peakBytes) / 2 ** 20),
    recovery === undefined ? `> ${RECOVERY_LIMIT_MS / 1000} s` : `${fixed(recovery / 1000, 1)} s`,
  ]
}

function notesOf({ result, notes }: StormSample): readonly string[] {
  if (typeof result === 'string') return notes
  const { work, missedEvents, lostWatches } = result
  return [
    ...(work.length > 1 ? [workText(work)] : []),
    ...(lostWatches.length > 0
      ? [
          `the bystander lost ${count(lostWatches.length)} of its watches, the first to: ${lostWatches[0]}`,
        ]
      : []),
    ...(missedEvents > 0 ? [`the bystander missed ${count(missedEvents)} of its events`] : []),
    ...work
      .filter((one) => one.missedEvents > 0)
      .map((one) => `the ${one.load} missed ${count(one.missedEvents)} events`),
    ...notes,
  ]
}

function workText(work: readonly Work[]): string {
  return work
    .map(({ load, done, errors }) => {
      const failed = Object.values(errors).reduce((sum, calls) => sum + calls, 0)
      return `${count(done)} ${UNITS[load]}${failed > 0 ? ` (${count(failed)} failed)` : ''}`
    })
    .join(', ')
}
