/** Finds the state that `quorate revert` goes back to, in the cluster's history or in a backup. */

import { UsageError } from '../../base/usage-error.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { revisionAt } from '../../client/history.ts'
import type { KeyPages, WireRange } from '../../client/key-pages.ts'
import { RemoteKeys } from '../../client/revert/remote-keys.ts'
import { decodeKeyValue } from '../../codec/mvccpb.ts'
import { backupOf, type FromFlags } from '../actions/request.ts'
import { showTime, warnIfBeforeFirstWrite } from '../time-argument.ts'

export interface PastFlags extends FromFlags {
  readonly rev?: number
  /** Unix milliseconds. */
  readonly at?: number
}

export interface Past {
  readonly revision: number
  /** The number of keys in the range. */
  readonly count: number
  /** Reads the range from its start; may be called more than once. */
  pages(keys: RemoteKeys): KeyPages
}

const PAGE_KEYS = 1000

export async function pastOf(
  client: EtcdClient,
  range: WireRange,
  flags: PastFlags,
): Promise<Past> {
  const { rev, at } = flags
  if (rev !== undefined && at !== undefined) {
    throw new UsageError('--rev and --at cannot be used together')
  }
  const from = backupOf(flags)
  if (at !== undefined) showTime('--at', at)
  const past = await (from === undefined
    ? pastInHistory(client, range, flags)
    : pastInBackup(from, range, flags))
  if (at !== undefined) warnIfBeforeFirstWrite(past.revision)
  return past
}

async function pastInHistory(
  client: EtcdClient,
  range: WireRange,
  { rev, at }: PastFlags,
): Promise<Past> {
  const revision = at === undefined ? rev : await revisionAt(client, at)
  if (revision === undefined) throw new UsageError('say how far to go back, with --rev or --at')
  const { count } = await new RemoteKeys(client).range({ ...range, revision, countOnly: true })
  return { revision, count, pages: (keys) => keys.pages(range, revision) }
}

/** A backup is ordered by revision, so the range has to be sorted in memory. */
async function pastInBackup(location: string, range: WireRange, flags: PastFlags): Promise<Past> {
  const { keysInBackup } = await import('../actions/from-backup.ts')
  const { revision, records } = await keysInBackup(location, range, flags)
  async function* pages(): KeyPages {
    for (let at = 0; at < records.length; at += PAGE_KEYS) {
      yield records.slice(at, at + PAGE_KEYS).map(decodeKeyValue)
    }
  }
  return { revision, count: records.length, pages }
}
