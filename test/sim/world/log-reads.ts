/** Reads of the Raft log take time. Until the faults end, some are very slow, and some fail. */

import type { Files } from '../../../src/storage/files.ts'
import { UNLIMITED_SPACE } from '../../../src/storage/free-space.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import type { Plan } from '../plan.ts'
import type { Census } from '../report/census.ts'
import type { Owner, World } from './world.ts'

const SLOW_SHARE = 0.1
const SLOW_MS = 1000
const FAILING_SHARE = 0.04

interface ReadSurroundings {
  readonly plan: Plan
  readonly world: World
  readonly census: Census
}

export function withLogReads(
  files: Files,
  { plan, world, census }: ReadSurroundings,
  owner: Owner,
): Files {
  const draws = new SeededRandom(plan.seed, `log reads ${owner.name}`)
  return {
    ...files,
    // A log without spare space soon reaches its bound for unapplied entries.
    ...(plan.seed % 4 < 2 && { diskSpace: async () => UNLIMITED_SPACE }),
    async readValues(directory, range) {
      const mayFault = world.nowMs < plan.durationMs
      const ms = draws.exponential(mayFault && draws.chance(SLOW_SHARE) ? SLOW_MS : 1)
      await new Promise<void>((resolve) => world.after(owner, ms, 'log read', resolve))
      if (mayFault && draws.chance(FAILING_SHARE)) {
        census.count('read of the log that failed')
        throw new Error('EIO: i/o error, read')
      }
      census.count('entries read from the log')
      return files.readValues(directory, range)
    },
  }
}
