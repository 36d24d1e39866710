/**
 * Downloads a snapshot from a running cluster into a file. It leaves free space on the disk,
 * because the server may keep its log there.
 */

import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { NO_PROGRESS, type ProgressPort } from '../base/progress.ts'
import type { EtcdClient } from '../client/etcd-client.ts'
import { checkFreeSpace, FreeSpaceCheck } from '../storage/free-space.ts'
import { POOLED_CALLS, type FileCalls } from './file-calls.ts'

export interface DownloadOptions {
  readonly timeoutMs?: number | undefined
  readonly calls?: FileCalls | undefined
}

/** Resolves with the server's version, if it sends one, once the file is on disk. Does not verify it. */
export async function downloadSnapshot(
  client: EtcdClient,
  path: string,
  progress: ProgressPort = NO_PROGRESS,
  { timeoutMs, calls = POOLED_CALLS }: DownloadOptions = {},
): Promise<string> {
  let version = ''
  async function* blobs(): AsyncGenerator<Uint8Array, void> {
    const room = new FreeSpaceCheck(dirname(path), (folder, bytes) =>
      checkFreeSpace(folder, bytes, calls),
    )
    for await (const response of client.maintenance.snapshot({}, { timeoutMs })) {
      const { blob, remainingBytes } = response
      version ||= response.version
      await room.onWrite(blob.length, remainingBytes)
      progress.add('downloading', blob.length, blob.length + remainingBytes)
      yield blob
    }
  }
  await pipeline(blobs(), calls.createFile(path))
  return version
}
