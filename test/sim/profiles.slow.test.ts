/**
 * The fixed subset of `npm run sim`: the first seed of each profile, usually three minutes long.
 * QUORATE_TEST_FACTOR sets the number of seeds, which then run for five minutes. The profiles share
 * a file, and so a process, because compiling the server costs more than running a schedule.
 */

import { describe, expect, test } from 'vitest'
import { TEST_FACTOR } from '../support/test-factor.ts'
import {
  Census,
  RARE_WITH_LARGE_REVISIONS,
  RARE_WITH_LOG_READS,
  RARE_WITH_SLOW_READS,
  type Rare,
} from './report/census.ts'
import { failure } from './report/failure.ts'
import type { ProfileName } from './faults/fault-profiles.ts'
import { planOf } from './plan.ts'
import { runPlan } from './run.ts'

/** A run of this many schedules must reach every rare event. A shorter one must reach some. */
const FULL_RUN = 6
const DURATION_MS = TEST_FACTOR > 1 ? 300_000 : 180_000
const SCENARIO_MS = 20_000
const SHORT = [
  'standby',
  'undo',
  'overload',
  'lasting',
  'slow-reads',
  'catch-up',
  'large-revisions',
]

/** Events that must occur, which shows that the schedules are not idle. */
const REACHED: Record<ProfileName, readonly Rare[]> = {
  'bad-disks': [
    'member that ended on a failed write',
    'start refused on a damaged disk',
    'member with a damaged disk replaced',
    'checkpoint copy damaged',
  ],
  'broken-network': [
    'one-way cut',
    'message lost',
    'divergent log entries replaced',
    'two candidates in one term',
    'write with unknown outcome',
  ],
  churn: [
    'member removed',
    'leader removed',
    'member replaced',
    'voter added',
    'learner promoted',
    'membership change with unknown outcome',
  ],
  'crash-storm': [
    'append in flight torn off by a crash',
    'append in flight kept by a crash',
    'all members crashed at once',
    'majority lost and recovered',
    'restart that replayed the log',
    'unsynced state lost in a crash',
  ],
  elections: ['leader change'],
  'hostile-network': ['message delivered twice', 'message overtaken by later ones'],
  impatient: ['lock granted to a repeated call', 'members changed in parallel'],
  'large-revisions': RARE_WITH_LARGE_REVISIONS,
  lasting: [
    'served while a fault lasted',
    'member moved while another was away',
    'fault at the response to a change of members',
  ],
  'lost-disks': [
    'several disks lost at once',
    'member that rejoined without its disk',
    'lost disk restored',
  ],
  mixed: [
    'leader change',
    'snapshot installed',
    'unsynced state lost in a crash',
    'majority lost and recovered',
    'one-way cut',
    'message lost',
    'lease expired after a leader change',
    'lock waited for',
    'restart that replayed the log',
    'write of unknown outcome that took effect',
  ],
  'catch-up': [...RARE_WITH_LOG_READS, 'snapshot received by a learner'],
  overload: ['leader change'],
  rights: [
    'allowed by a permission',
    'refused for lack of permission',
    'watch ended by a revoked permission',
    'snapshot installed',
    'leader change',
  ],
  'slow-reads': [...RARE_WITH_SLOW_READS, 'snapshot installed'],
  snapshots: [
    'snapshot installed',
    'crash while a snapshot comes in',
    'watch ended by a compaction',
    'slow watch that caught up',
    'watch resumed on another member',
    'read of a compacted revision refused',
  ],
  'stale-leader': [
    'member paused while it led',
    'disk stalled longer than an election timeout',
    'clock rate changed',
    'leadership transferred',
    'lease expired after a leader change',
    'renewed at a follower',
  ],
  standby: [
    'standby with the hash of its source',
    'write refused by a standby',
    'promotion that failed',
    'standby promoted behind a fence',
    'standby promoted by force',
    'snapshot installed',
  ],
  'tight-limits': ['two candidates in one term', 'snapshot installed', 'member removed'],
  undo: [
    'key reverted',
    'key left by a revert',
    'feed with the hash of its cluster',
    'leader change',
  ],
}

const allMissed: Rare[] = []

describe.each(Object.keys(REACHED) as ProfileName[])(
  'under the faults of profile %s',
  (profile) => {
    const census = new Census()
    const durationMs = SHORT.includes(profile) ? SCENARIO_MS : DURATION_MS
    // A standby's schedule has one promotion, and only three in ten are forced.
    const seeds = profile === 'standby' && TEST_FACTOR >= FULL_RUN ? 2 * TEST_FACTOR : TEST_FACTOR

    test('a cluster keeps its guarantees', async () => {
      for (let seed = 1; seed <= seeds; seed++) {
        const result = await runPlan(planOf(seed, { profile, durationMs }))
        census.add(result.census)
        expect(failure(result)).toBe('')
      }
    })

    test('the schedules reach their rare events', () => {
      const missed = REACHED[profile].filter((what) => !census.counts.has(what))
      allMissed.push(...missed)
      if (TEST_FACTOR >= FULL_RUN) expect(missed).toEqual([])
      else expect(missed).not.toEqual(REACHED[profile])
    })
  },
)

test('the profiles together reach most of their rare events', () => {
  expect(allMissed.length, allMissed.join()).toBeLessThan(
    0.4 * Object.values(REACHED).flat().length,
  )
})
