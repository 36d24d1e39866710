/**
 * Downloads a snapshot from a running cluster into a file. It leaves free space on the disk,
 * because the server may keep its log there.
 */

import * as fs from 'node:fs'
import { dirname } from 'node:path'
import type { Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { NO_PROGRESS, type ProgressPort } from '../../base/progress.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { checkFreeSpace, FreeSpaceCheck, type SpaceCalls } from '../../storage/free-space.ts'

export interface DownloadCalls extends SpaceCalls {
  /** Creates a private file, which is synced before the stream closes. */
  createFile(path: string): Writable
}

export const POOLED_DOWNLOAD: DownloadCalls = {
  ...fs.promises,
  createFile: (path) => fs.createWriteStream(path, { mode: 0o600, flush: true }),
}

export interface DownloadOptions {
  readonly timeoutMs?: number | undefined
  readonly calls?: DownloadCalls | undefined
}

/**
 * Resolves with the server's version, if it sends one, once the file is on disk. Does not verify
 * it.
 */
export async function downloadSnapshot(
  client: EtcdClient,
  path: string,
  progress: ProgressPort = NO_PROGRESS,
  { timeoutMs, calls = POOLED_DOWNLOAD }: DownloadOptions = {},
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
