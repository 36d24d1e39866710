/** Lists slow requests, and where their time went. */

import type { SlowResponse } from '../api-types.ts'
import type { Clock } from '../../base/ports.ts'
import type { SlowRequests } from '../../server/monitoring/slow-requests.ts'

export interface SlowViewPorts {
  readonly slowRequests: Pick<SlowRequests, 'last'>
  readonly clock: Clock
  readonly wallMs: () => number
}

export function viewSlow({ slowRequests, clock, wallMs }: SlowViewPorts): SlowResponse {
  const startMs = wallMs() - clock.nowMs()
  const calls = slowRequests.last.map(({ atMs, tookMs, about, stages }) => ({
    time: startMs + atMs,
    tookMs,
    about,
    stages,
  }))
  return { calls }
}
