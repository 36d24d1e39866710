/** Requests that took long: what was asked for, and where the time went. */

import type { SlowAnswer } from '../answers.ts'
import type { Clock } from '../../base/ports.ts'
import type { SlowRequests } from '../../server/monitoring/slow-requests.ts'

export interface SlowViewPorts {
  readonly slowRequests: Pick<SlowRequests, 'last'>
  readonly clock: Clock
  readonly wallMs: () => number
}

export function viewSlow({ slowRequests, clock, wallMs }: SlowViewPorts): SlowAnswer {
  const startMs = wallMs() - clock.nowMs()
  const calls = slowRequests.last.map(({ atMs, tookMs, about, stages }) => ({
    time: startMs + atMs,
    tookMs,
    about,
    stages,
  }))
  return { calls }
}
