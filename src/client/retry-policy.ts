/** Decides which failed calls are sent again. A single call follows the rules of Go's clientv3. */

import { STATUS } from '../rpc/status.ts'
import { CallError, hasCode } from './client-call.ts'
import { DialError } from './dial-errors.ts'
import { isRefusal } from './refusals.ts'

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
    .concat('/historypb.History/RevisionAt', '/historypb.History/Changes')
    .concat(
      ['Check', 'AwaitSchemas', 'Schemas', 'Watchers'].map(
        (name) => `/settingspb.Settings/${name}`,
      ),
    ),
)

const FIRST_PAUSE_MS = 25
const LONGEST_PAUSE_MS = 1000
/** A watch that has lasted this long has worked, so its failure starts a new outage. */
export const STEADY_MS = 60_000

export function isRepeatable(path: string): boolean {
  return REPEATABLE.has(path)
}

/**
 * Whether the same request may succeed later without help from an operator. All retry loops use
 * this rule. A write that failed this way may have taken effect.
 */
export function isTemporary(error: unknown): boolean {
  if (!(error instanceof CallError)) return error instanceof DialError
  if (error.renewsLogin || isMemberFailure(error)) return true
  // etcd leaves some failures unclassified, such as "raft proposal dropped" during an election.
  if (hasCode(error, STATUS.UNKNOWN, STATUS.CANCELLED, STATUS.INTERNAL)) return true
  return isRefusal(error, 'too-many-requests', 'auth-old-revision')
}

/** The server refused the call without running it, and a new login may help. */
export function isStaleLogin(error: unknown): boolean {
  return isRefusal(error, 'invalid-auth-token', 'auth-old-revision', 'user-empty')
}

/** A learner refused the call without running it. */
export function isLearnerRefusal(error: unknown): boolean {
  return isRefusal(error, 'not-supported-for-learner')
}

/** The member is cut off, frozen, gone or a learner: another one may do better. */
export function isMemberFailure(error: unknown): boolean {
  return hasCode(error, STATUS.UNAVAILABLE, STATUS.DEADLINE_EXCEEDED) || isLearnerRefusal(error)
}

/** The pause after `failures` failures in a row; none until every server has been tried. */
export function retryPauseMs(failures: number, servers: number): number {
  if (failures < servers) return 0
  return Math.min(FIRST_PAUSE_MS * 2 ** (failures - servers), LONGEST_PAUSE_MS)
}
