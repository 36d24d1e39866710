/** Compacts a server's history during a load, so that only a leak can make it grow. */

import { callOnce } from '../load-generator/call.ts'
import type { GrpcConnection } from '../load-generator/connection.ts'
import { bytesField, readField, varintField } from '../load-generator/protobuf.ts'
import { keyPrefix } from '../load-generator/workload.ts'

/** Returns a function that compacts all but the last `keptRevisions`, if there are new ones. */
export function compactor(admin: GrpcConnection, keptRevisions: number): () => Promise<void> {
  let compacted = 1
  return async () => {
    const revision = (await revisionOf(admin)) - keptRevisions
    if (revision <= compacted) return
    compacted = revision
    await callOnce(admin, '/etcdserverpb.KV/Compact', varintField(1, revision))
  }
}

async function revisionOf(admin: GrpcConnection): Promise<number> {
  const { message } = await callOnce(
    admin,
    '/etcdserverpb.KV/Range',
    bytesField(1, Buffer.from(keyPrefix)),
  )
  return readField(readField(message, 1)[0] as Buffer, 3)[0] as number
}
