/** Bugs in background jobs. */

import type { Mutant } from './mutant.ts'

const LAWS = 'server/upkeep/space-laws.test.ts'
const NO_REFUSAL = {
  file: LAWS,
  name: 'no write is refused while the live keys and the spared history fit',
}

export const UPKEEP_MUTANTS: readonly Mutant[] = [
  {
    name: 'rest-despite-growth',
    bug: 'the compaction by space rests after a slow measurement, whatever is written (0.12.0)',
    file: 'server/upkeep/space-schedule.ts',
    was: "last?.type !== 'fits' || hasRoomChanged(limit, last.roomBytes)",
    is: "last?.type !== 'fits'",
    test: NO_REFUSAL,
  },
  {
    name: 'check-only-on-time',
    bug: 'the compaction by space takes one step every five seconds, whatever is written (0.12.0)',
    file: 'server/upkeep/auto-compactor.ts',
    was: 'nowMs >= this.#nextCheckMs || this.#isNeeded()',
    is: 'nowMs >= this.#nextCheckMs',
    test: NO_REFUSAL,
  },
  {
    name: 'wait-for-measurement',
    bug: 'the quota fills up while the live keys are being measured (0.12.0)',
    file: 'server/upkeep/space-schedule.ts',
    was: '() => !urgent()',
    is: '() => true',
    test: NO_REFUSAL,
  },
  {
    name: 'only-small-steps',
    bug: 'steps drop tiny old revisions while large new ones fill the quota (0.12.0)',
    file: 'server/upkeep/space-schedule.ts',
    was: 'isLosing && last.step === STEP.max && isNearlyFull(limit, liveBytes)',
    is: 'false',
    test: NO_REFUSAL,
  },
  {
    name: 'no-compaction-after-start',
    bug: 'a member spares all history until it has run for the spared time (0.12.0)',
    file: 'server/upkeep/space-schedule.ts',
    was: 'this.#ports.revisionAgo(agoMs)',
    is: '0',
    test: NO_REFUSAL,
  },
  {
    name: 'history-capped',
    bug: 'a backup or standby loses its place while two thirds of the quota are free (0.12.0)',
    file: 'server/upkeep/space-rule.ts',
    was: 'historyShareMax = 1 }',
    is: 'historyShareMax = 1 / 3 }',
    test: {
      file: LAWS,
      name: 'recent history stays for a reader that is away, until a limit reaches its mark',
    },
  },
]
