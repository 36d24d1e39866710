/**
 * Downloads a snapshot from a running cluster into a file. It leaves free space on the disk,
 * because the server may keep its log there.
 */

import { createWriteStream } from 'node:fs'
import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import {
  decodeSnapshotResponse,
  encodeSnapshotRequest,
  MaintenanceService,
} from '../../codec/etcdserverpb.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { RoomWatch } from '../../storage/disk-room.ts'

/** Resolves once the file is on disk. Does not verify it. */
export async function downloadSnapshot(client: EtcdClient, path: string): Promise<void> {
  await pipeline(
    blobsOf(client, dirname(path)),
    createWriteStream(path, { mode: 0o600, flush: true }),
  )
}

async function* blobsOf(client: EtcdClient, folder: string): AsyncGenerator<Uint8Array, void> {
  const call = await client.open(MaintenanceService.snapshot.path)
  call.send(encodeSnapshotRequest({}))
  call.end()
  const room = new RoomWatch(folder)
  for await (const answer of call.answers()) {
    const { remainingBytes, blob } = decodeSnapshotResponse(answer)
    await room.onWrite(blob.length, remainingBytes)
    yield blob
  }
}
