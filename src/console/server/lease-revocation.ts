/**
 * Revokes a lease only if it still has the keys that the user saw. A revocation's log entry has no
 * compare, and the previous release would ignore a new one. So the member catches up with the
 * leader, compares, and proposes at once. That misses only a put that commits in between.
 */

import { createHash } from 'node:crypto'
import type { Caller, ClientCall } from '../../server/caller.ts'
import { etcdError } from '../../server/errors.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { LeaseContents, LeaseResponse, RevokeResponse } from '../write-types.ts'
import { invalidArgument, type ConsoleRequest } from './console-request.ts'
import { ResponseRoom } from './response-room.ts'
import { LocalWrites, type LocalWritePorts } from './revert/local-writes.ts'

const KEYS_MAX = 20
const SLICE_KEYS = 1000

export async function viewLease(
  view: MemberView,
  request: ConsoleRequest,
  caller: Caller,
): Promise<LeaseResponse> {
  return { contents: await contentsOf(view, idOf(request), caller) }
}

export async function revokeIfSame(
  ports: MemberView & LocalWritePorts,
  request: ConsoleRequest,
  call: ClientCall,
): Promise<RevokeResponse> {
  const id = idOf(request)
  const outcome = await ports.readIndex.wait()
  if (outcome !== 'ready') throw etcdError(outcome)
  const contents = await contentsOf(ports, id, call)
  if (contents === null) return { outcome: 'gone' }
  if (contents.digest !== request.bytes('digest')?.toString('base64')) return { outcome: 'changed' }
  await new LocalWrites(ports, call).revoke(id)
  return { outcome: 'revoked' }
}

function contentsOf(
  { applier: { leases, store }, access, reads }: MemberView,
  id: bigint,
  caller: Caller,
): Promise<LeaseContents | null> {
  return reads.run(caller, async (yieldTurn) => {
    access.check({ case: 'leaseKeys', value: { lease: id } }, caller)
    const lease = leases.get(id)
    if (lease === undefined) return null
    const keys = lease.keys.inOrder()
    const hash = createHash('sha256').update(`${lease.grantIndex}`)
    for (const [at, key] of keys.entries()) {
      const created = store.versionAt(key, store.currentRevision)?.createRevision
      hash.update(` ${created} ${key.length} ${key}`, 'latin1')
      if (at % SLICE_KEYS === SLICE_KEYS - 1) await yieldTurn()
    }
    const room = new ResponseRoom(caller)
    return {
      keys: keys.slice(0, KEYS_MAX).map((key) => room.base64(key)),
      // The size differs from the list if a key was attached between two slices.
      keyCount: lease.keys.size,
      digest: hash.update(` ${lease.keys.size}`).digest('base64'),
    }
  })
}

function idOf(request: ConsoleRequest): bigint {
  const id = request.lease('lease')
  if (id === undefined) throw invalidArgument('lease is required')
  return id
}
