/**
 * Maintenance.Snapshot: streams the database in blobs, each with the number of bytes remaining, and
 * then its SHA-256 as the last blob. Reading follows the client's backpressure.
 */

import { createHash } from 'node:crypto'
import type { CallContext, ResponseStream } from '../../rpc/engine.ts'
import type { SnapshotResponseInput } from '../../codec/etcdserverpb.ts'
import { STALL_MS } from '../../rpc/account/response-pool.ts'
import { etcdError } from '../errors.ts'
import type { EtcdSnapshot } from '../etcd-files/etcd-snapshot.ts'
import { nextTurn } from '../turn.ts'
import { drainWaiter } from '../reads/drain-waiter.ts'
import { STORAGE_VERSION } from '../../config/version.ts'

/** The same size as etcd's. */
const BLOB_BYTES = 32 * 1024
/** How long a client may stall if no other waits for its slot. Its snapshot holds disk space. */
const STALL_LIMIT_MS = 300_000

/**
 * Sends the snapshot and ends the stream, or returns early if the client cancels. `isAwaited` tells
 * whether another call waits for this one's slot.
 */
export async function streamSnapshot(
  snapshot: EtcdSnapshot,
  stream: ResponseStream<SnapshotResponseInput>,
  context: CallContext,
  isAwaited: () => boolean,
): Promise<void> {
  const hash = createHash('sha256')
  let remainingBytes = snapshot.totalBytes
  const drained = drainWaiter(stream, context)
  for await (const chunks of snapshot.chunks()) {
    for (const blob of blobsOf(chunks)) {
      if (context.cancelled) return
      hash.update(blob)
      remainingBytes -= blob.length
      const hasRoom = stream.send({ remainingBytes, blob, version: STORAGE_VERSION })
      if (!hasRoom) await withinStallLimit(drained(), isAwaited)
    }
    await nextTurn()
  }
  if (context.cancelled) return
  stream.send({ blob: hash.digest(), version: STORAGE_VERSION })
  stream.end()
}

function* blobsOf(chunks: readonly Uint8Array[]): Generator<Uint8Array> {
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += BLOB_BYTES) yield chunk.subarray(at, at + BLOB_BYTES)
  }
}

function withinStallLimit(drained: Promise<void>, isAwaited: () => boolean): Promise<void> {
  let stalledMs = 0
  let timer: NodeJS.Timeout | undefined
  return new Promise<void>((resolve, reject) => {
    timer = setInterval(() => {
      stalledMs += STALL_MS
      if (stalledMs >= STALL_LIMIT_MS || isAwaited()) reject(etcdError('timeout'))
    }, STALL_MS)
    void drained.then(resolve)
  }).finally(() => clearInterval(timer))
}
