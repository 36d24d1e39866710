/** Finds the state that `quorate revert` goes back to, in the cluster's history or in a backup. */

import type { EtcdClient } from '../../client/etcd-client.ts'
import type { KeyPages, WireRange } from '../../client/key-pages.ts'
import { RemoteKeys } from '../../client/revert/remote-keys.ts'
import { UsageError } from '../usage-error.ts'

export interface PastFlags {
  readonly rev?: number
  /** Unix milliseconds. */
  readonly at?: number
  readonly from?: string
}

export interface Past {
  readonly revision: number
  /** The number of keys in the range. */
  readonly count: number
  /** Reads the range from its start; may be called more than once. */
  pages(keys: RemoteKeys): KeyPages
}

export async function pastOf(
  client: EtcdClient,
  range: WireRange,
  flags: PastFlags,
): Promise<Past> {
  const { rev: revision } = flags
  if (revision === undefined) throw new UsageError('say how far to go back, with --rev or --at')
  const { count } = await new RemoteKeys(client).range({ ...range, revision, countOnly: true })
  return { revision, count, pages: (keys) => keys.pages(range, revision) }
}
