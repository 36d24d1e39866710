/**
 * Downloads a snapshot from a running cluster into a file. It leaves free space on the disk,
 * because the server may keep its log there.
 */

import { createWriteStream } from 'node:fs'
import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { decodeSnapshotResponse, MaintenanceService } from '../codec/etcdserverpb.ts'
import type { EtcdClient } from '../client/etcd-client.ts'
import { FreeSpaceCheck } from '../storage/free-space.ts'
import { EMPTY_REQUEST } from '../cli/actions/request.ts'
import type { Progress } from '../cli/progress.ts'

/** Resolves with the server's version, if it sends one, once the file is on disk. Does not verify it. */
export async function downloadSnapshot(
  client: EtcdClient,
  path: string,
  progress: Progress,
  timeoutMs?: number,
): Promise<string> {
  let version = ''
  async function* blobs(): AsyncGenerator<Uint8Array, void> {
    const room = new FreeSpaceCheck(dirname(path))
    const { snapshot } = MaintenanceService
    for await (const message of client.stream(snapshot.path, EMPTY_REQUEST, timeoutMs)) {
      const { blob, remainingBytes, ...response } = decodeSnapshotResponse(message)
      version ||= response.version
      await room.onWrite(blob.length, remainingBytes)
      progress.add('downloading', blob.length, blob.length + remainingBytes)
      yield blob
    }
  }
  await pipeline(blobs(), createWriteStream(path, { mode: 0o600, flush: true }))
  return version
}
