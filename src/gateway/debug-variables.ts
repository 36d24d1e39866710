/**
 * Serves /debug/vars for tools that read Go's expvar: memory and Raft status under etcd's names.
 * The command line is omitted, because it may contain passwords and this path needs no login.
 */

import type { RaftStatus } from '../raft/status.ts'
import { NO_MEMBER, type MemberId, type Role } from '../raft/types.ts'
import { shortId } from '../server/short-id.ts'
import { openFilesLimit } from '../server/monitoring/open-files.ts'

const ROLE_NAMES: Readonly<Record<Role, string>> = {
  follower: 'StateFollower',
  'pre-candidate': 'StatePreCandidate',
  candidate: 'StateCandidate',
  leader: 'StateLeader',
}

export function debugVariables(status: RaftStatus): object {
  const { heapUsed, heapTotal, rss } = process.memoryUsage()
  const limit = openFilesLimit()
  const progress = [...status.progress].map(([id, { match, next, state }]) => {
    return [shortId(id), { match, next, state }] as const
  })
  return {
    ...(Number.isFinite(limit) && { file_descriptor_limit: limit }),
    memstats: { Alloc: heapUsed, HeapAlloc: heapUsed, HeapSys: heapTotal, Sys: rss },
    'raft.status': {
      id: shortId(status.id),
      term: status.term,
      vote: shownId(status.vote),
      commit: status.commit,
      lead: shownId(status.leader),
      raftState: ROLE_NAMES[status.role],
      applied: status.applied,
      progress: Object.fromEntries(progress),
      leadtransferee: shownId(status.leadTransferee),
    },
  }
}

function shownId(id: MemberId): string {
  return id === NO_MEMBER ? '0' : shortId(id)
}
