/** Decides which failed calls are sent again. The rules are those of Go's clientv3. */

import { STATUS } from '../rpc/status.ts'
import { CallError } from './client-call.ts'

/** Calls that do no harm when they run twice. Any other may have taken effect before it failed. */
const REPEATABLE: ReadonlySet<string> = new Set(
  Object.entries({
    KV: ['Range'],
    Lease: ['LeaseGrant', 'LeaseRevoke', 'LeaseTimeToLive', 'LeaseLeases'],
    Cluster: ['MemberList'],
    Maintenance: ['Alarm', 'Status', 'Hash', 'HashKV', 'MoveLeader'],
    Auth: ['UserGet', 'UserList', 'RoleGet', 'RoleList'],
  })
    .flatMap(([service, methods]) => methods.map((name) => `/etcdserverpb.${service}/${name}`))
    .concat('/historypb.History/RevisionAt', '/historypb.History/Changes'),
)

const STALE_LOGIN: ReadonlySet<string> = new Set([
  'etcdserver: invalid auth token',
  'etcdserver: revision of auth store is old',
  'etcdserver: user name is empty',
])

const FIRST_PAUSE_MS = 25
const LONGEST_PAUSE_MS = 1000

export function isRepeatable(path: string): boolean {
  return REPEATABLE.has(path)
}

/** The server refused the call without running it, and a new login may help. */
export function isStaleLogin(error: unknown): boolean {
  return error instanceof CallError && STALE_LOGIN.has(error.message)
}

/** A learner refused the call without running it. */
export function isLearnerRefusal(error: unknown): boolean {
  return error instanceof CallError && error.message === 'etcdserver: rpc not supported for learner'
}

export function isUnavailable(error: unknown): boolean {
  return error instanceof CallError && error.code === STATUS.UNAVAILABLE
}

/** The member is cut off, frozen, gone or a learner: another one may do better. */
export function isMemberFailure(error: unknown): boolean {
  const isLate = error instanceof CallError && error.code === STATUS.DEADLINE_EXCEEDED
  return isLate || isUnavailable(error) || isLearnerRefusal(error)
}

/**
 * The server did not classify the failure. etcd reports some temporary ones this way, such as "raft
 * proposal dropped" while it changes its leader, so long jobs try again.
 */
export function isUnclassified(error: unknown): boolean {
  const codes: readonly number[] = [STATUS.UNKNOWN, STATUS.CANCELLED, STATUS.INTERNAL]
  return error instanceof CallError && codes.includes(error.code)
}

/** The pause after `failures` failures in a row; none until every endpoint has been tried. */
export function retryPauseMs(failures: number, endpoints: number): number {
  if (failures < endpoints) return 0
  return Math.min(FIRST_PAUSE_MS * 2 ** (failures - endpoints), LONGEST_PAUSE_MS)
}
