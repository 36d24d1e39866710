/** A member as the source of its own backup: it adds the time and the user to each revision. */

import type { EtcdClient } from '../client/etcd-client.ts'
import type { BackupSource, RevisionStamp, SourceBatch } from './ports.ts'
import { remoteSource } from './remote-source.ts'

/** Takes a revision in JSON, and returns the `StampRun`s from there on. Only the local port has it. */
export const STAMPS_PATH = '/quorate.Local/Stamps'

/** The revisions after the previous run, up to `last`, have this stamp or none. */
export interface StampRun {
  readonly last: number
  readonly stamp?: RevisionStamp | undefined
}

/** `onReceived` gets each revision up to which the backup has taken everything. */
export function ownSource(
  client: EtcdClient,
  onReceived: (revision: number) => void,
): BackupSource {
  const remote = remoteSource(client)
  const runsFrom = async (revision: number): Promise<StampRun[]> => {
    const response = await client.call(STAMPS_PATH, Buffer.from(String(revision)))
    return (JSON.parse(Buffer.from(response).toString()) as StampRun[]).reverse()
  }
  async function* follow(...args: Parameters<BackupSource['follow']>): AsyncGenerator<SourceBatch> {
    let runs: StampRun[] = []
    for await (const batch of remote.follow(...args)) {
      const revisions = []
      for (const { revision, changes } of batch.revisions) {
        while ((runs.at(-1)?.last ?? Infinity) < revision) runs.pop()
        if (runs.length === 0) runs = await runsFrom(revision)
        revisions.push({ revision, changes, stamp: runs.at(-1)?.stamp })
      }
      yield { ...batch, revisions }
      onReceived(batch.revision)
    }
  }
  return { ...remote, follow }
}
