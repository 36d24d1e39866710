/** Finds the key that each retained state needs. A writer takes a snapshot whenever its key changes. */

import type { BackupStore } from '../backup-store.ts'
import type { Timeline } from '../chain/catalog.ts'
import { timeText } from '../chain/position.ts'
import { NO_KEY } from './cipher.ts'

export interface KeyPeriod {
  readonly timeline: number
  readonly key: string
  readonly fromMs: number
  toMs: number
}

/** Leaves out the states in plain text. */
export async function keyPeriodsOf(
  store: BackupStore,
  timelines: readonly Timeline[],
): Promise<KeyPeriod[]> {
  const spans = timelines.flatMap(({ number: timeline, ranges }) =>
    ranges.flatMap(({ snapshots, to }) =>
      snapshots.map(({ name, at }, index) => {
        const end = snapshots[index + 1]?.at ?? to
        return { name, timeline, fromMs: at.timeMs, toMs: end.timeMs }
      }),
    ),
  )
  const keys = await store.keys?.ofFiles(spans.map(({ name }) => name))
  const periods: KeyPeriod[] = []
  for (const { name, ...span } of spans) {
    const key = keys?.get(name) ?? NO_KEY
    const last = periods.at(-1)
    if (last?.key === key && last.timeline === span.timeline) last.toMs = span.toMs
    else periods.push({ ...span, key })
  }
  return periods.filter(({ key }) => key !== NO_KEY)
}

export function keyPeriodText({ timeline, key, fromMs, toMs }: KeyPeriod): string {
  return `the states from ${timeText(fromMs)} to ${timeText(toMs)} of history ${timeline} need the key ${key}`
}
