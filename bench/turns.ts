/** Alternates between servers (A B A B …), so that changes in machine load affect all of them. */

import type { Options } from './options.ts'
import { ServerCluster } from './servers/server-cluster.ts'
import type { ServerProcess, Target } from './servers/server-process.ts'

/** All samples, in the order of the turns. */
export async function inTurns<Sample>(
  targets: readonly Target[],
  { rounds }: Pick<Options, 'rounds'>,
  measure: (target: Target, round: number) => Promise<readonly Sample[]>,
): Promise<Sample[]> {
  const samples: Sample[] = []
  for (let round = 1; round <= rounds; round++) {
    for (const target of targets) samples.push(...(await measure(target, round)))
  }
  return samples
}

/** Returns A B, B A, A B and so on, in which a steady drift of the machine's speed cancels out. */
export function backAndForth<Item>(items: readonly Item[], turns: number): Item[] {
  return Array.from({ length: turns }, (_, i) => (i % 2 === 0 ? items : items.toReversed())).flat()
}

/** Runs `use` with a fresh server that has an empty data directory. */
export async function withServer<Result>(
  target: Target,
  { dataDir }: Pick<Options, 'dataDir'>,
  use: (server: ServerProcess) => Promise<Result>,
): Promise<Result> {
  const cluster = await ServerCluster.start(target, { dataDir, nodes: 1 })
  try {
    return await use(cluster.members[0]!)
  } finally {
    await cluster.stop()
  }
}
