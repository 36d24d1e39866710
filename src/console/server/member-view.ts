/** Reports this member's state, and its view of the others. */

import type { CallerState, FollowerProgress, MemberResponse } from '../api-types.ts'
import type { AuthStore } from '../../auth/auth-store.ts'
import type { Identity } from '../../auth/identity.ts'
import { AlarmType } from '../../codec/etcdserverpb.ts'
import { NO_MEMBER, type MemberId } from '../../raft/types.ts'
import type { RaftStatus } from '../../raft/status.ts'
import type { Member } from '../../server/apply/membership.ts'
import type { MemberView } from '../../server/member-view.ts'
import { ETCD_VERSION } from '../../config/version.ts'
import type { Caller } from '../../server/caller.ts'
import { base64 } from './prefix.ts'

export const SECONDS_MAX = 300

export async function viewMember(
  ports: MemberView,
  { identity }: Caller,
  seconds = SECONDS_MAX,
): Promise<MemberResponse> {
  const { applier, peers, state, figures, quotaBackendBytes } = ports
  const { store, membership, alarms } = applier
  const diskBytes = await state.diskBytes()
  const status = ports.raftNode.status()
  const { id: memberId, term } = status
  return {
    time: ports.wallMs(),
    caller: callerOf(applier.auth, identity),
    leader: status.leader === NO_MEMBER ? '' : status.leader,
    memberId,
    term,
    version: ETCD_VERSION,
    revision: store.currentRevision,
    keyCount: store.keyCount,
    diskBytes,
    usedBytes: state.bytesInUse,
    quotaBytes: Number.isFinite(quotaBackendBytes) ? quotaBackendBytes : 0,
    alarms: Object.entries(AlarmType).flatMap(([name, type]) =>
      type !== AlarmType.NONE && alarms.isActive(type) ? [name] : [],
    ),
    members: membership.members.toSorted(byName).map(({ id, name, clientUrls, isLearner }) => ({
      id,
      name,
      clientUrls,
      isLearner,
      isReachable: id === memberId || peers.activeSinceMs(id) !== undefined,
      roundTripMs: peers.roundTripMs(id) ?? null,
      progress: progressOf(status, id),
      snapshot: peers.snapshotProgress(id) ?? null,
    })),
    raft: {
      role: status.role,
      commit: status.commit,
      applied: applier.appliedIndex,
      firstIndex: status.firstIndex,
      lastIndex: status.lastIndex,
      elections: ports.elections.last,
    },
    seconds: figures.seconds.slice(-seconds),
  }
}

function callerOf(auth: AuthStore, identity: Identity): CallerState {
  const user = auth.enabled && identity.type === 'client' ? identity.user : ''
  const permissions = (auth.user(user)?.roles ?? [])
    .flatMap((role) => auth.role(role)?.permissions ?? [])
    .map(({ type, key, rangeEnd }) => ({ type, key: base64(key), rangeEnd: base64(rangeEnd) }))
  const isAdministrator = !auth.enabled || auth.isAdministrator(user)
  return { user, isAuthEnabled: auth.enabled, isAdministrator, permissions }
}

function byName(a: Member, b: Member): number {
  return a.name < b.name ? -1 : 1
}

function progressOf(status: RaftStatus, id: MemberId): FollowerProgress | null {
  const progress = status.progress.get(id)
  if (progress === undefined) return null
  const { match, next, state, paused, inflight, inflightBytes } = progress
  return { match, next, state, isPaused: paused, inFlight: inflight, inFlightBytes: inflightBytes }
}
