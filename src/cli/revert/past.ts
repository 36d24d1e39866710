/** Finds the state that `quorate revert` goes back to, in the cluster's history or in a backup. */

import { keyRange } from '../../base/key-range.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { revisionAt } from '../../client/history.ts'
import type { KeyPages, WireRange } from '../../client/key-pages.ts'
import { RemoteKeys } from '../../client/revert/remote-keys.ts'
import { decodeKeyValue } from '../../codec/mvccpb.ts'
import { visible } from '../../config/texts.ts'
import { warn } from '../output.ts'
import { Progress } from '../progress.ts'
import { showTime, warnIfBeforeFirstWrite } from '../time-argument.ts'
import { UsageError } from '../usage-error.ts'

export interface PastFlags {
  readonly rev?: number
  /** Unix milliseconds. */
  readonly at?: number
  readonly from?: string
  readonly clusterId?: string
  readonly s3Endpoint?: string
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
  const { rev, at, from } = flags
  if (rev !== undefined && at !== undefined) {
    throw new UsageError('--rev and --at cannot be used together')
  }
  if (from === undefined && (flags.clusterId ?? flags.s3Endpoint) !== undefined) {
    throw new UsageError('--cluster-id and --s3-endpoint need --from')
  }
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
async function pastInBackup(
  location: string,
  { key, rangeEnd }: WireRange,
  flags: PastFlags,
): Promise<Past> {
  const { readBackupKeys } = await import('../../backup/backup-keys.ts')
  const { revision, records } = await new Progress().during((progress) =>
    readBackupKeys(location, keyRange(key, rangeEnd), {
      revision: flags.rev,
      timeMs: flags.at,
      clusterId: flags.clusterId,
      s3Endpoint: flags.s3Endpoint,
      onRead: progress.reading('reading'),
      warn: (text) => warn(visible(text)),
    }),
  )
  async function* pages(): KeyPages {
    for (let at = 0; at < records.length; at += PAGE_KEYS) {
      yield records.slice(at, at + PAGE_KEYS).map(decodeKeyValue)
    }
  }
  return { revision, count: records.length, pages }
}
