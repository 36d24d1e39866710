/** Chooses how often members take a checkpoint, and how much log they keep. */

import { SeededRandom } from '../support/seeded-random.ts'

/** In entries. */
interface LogSize {
  readonly interval: number
  readonly kept: number
}

/** Even seeds leave the retention at its default, which goes by size. */
export function logFlags(seed: number, sizes: readonly LogSize[]): string[] {
  const { interval, kept } = new SeededRandom(seed, 'flags').pick(sizes)
  const retention = seed % 2 === 0 ? [] : ['--snapshot-catchup-entries', String(kept)]
  return ['--snapshot-count', String(interval), ...retention]
}
