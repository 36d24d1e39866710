/** Lists slow requests, and where their time went. */

import type { SlowResponse } from '../api-types.ts'
import type { Clock } from '../../base/ports.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { SlowRequests } from '../../server/monitoring/slow-requests.ts'

export interface SlowViewPorts {
  readonly slowRequests: Pick<SlowRequests, 'last'>
  readonly raftNode: MemberView['raftNode']
  readonly clock: Clock
  readonly wallMs: () => number
}

export function viewSlow({ slowRequests, raftNode, clock, wallMs }: SlowViewPorts): SlowResponse {
  const startMs = wallMs() - clock.nowMs()
  const calls = slowRequests.last.map(({ atMs, tookMs, about, stages }) => ({
    time: startMs + atMs,
    tookMs,
    about,
    stages,
  }))
  return { memberId: raftNode.status().id, calls }
}
