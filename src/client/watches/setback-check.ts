/** Ends a watch whose cluster has gone back, which would stay silent until it catches up. */

import { ClientError } from '../errors/client-error.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { currentRevision } from './revision-feed.ts'
import type { ResumableWatch, ResumeOptions } from './watch.ts'

export function setbackCheck(
  client: EtcdClient,
  { key, startRevision = 0 }: ResumableWatch,
): NonNullable<ResumeOptions['onBehind']> {
  return async (_, seen) => {
    // A watch may start in the future.
    if (seen < startRevision) return
    const now = await currentRevision(client, key)
    if (now < seen) throw historyLost(`the cluster is at revision ${now}, before ${seen}`)
  }
}

export function historyLost(reason: string): ClientError {
  return new ClientError('ERR_HISTORY_LOST', `${reason}; list the keys again, and watch from there`)
}
