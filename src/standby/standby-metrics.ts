/** Metrics that show whether a standby is keeping up. */

import { Registry } from 'prom-client'
import { registerCounter, registerGauge } from '../server/monitoring/plain-metric.ts'
import type { Follower } from './follower.ts'

type Figures = Pick<Follower, 'lag' | 'margin' | 'comparedAtMs' | 'failures'>

/** `nowMs` is the follower's clock. */
export function standbyMetrics(follower: Figures, nowMs: () => number): Registry {
  const registry = new Registry()
  const startMs = nowMs()
  registerGauge(
    registry,
    'quorate_standby_lag_seconds',
    'Seconds since the standby was last known to have all revisions of the source.',
    () => follower.lag.seconds,
  )
  registerGauge(
    registry,
    'quorate_standby_lag_revisions',
    'Revisions of the source that the standby does not have.',
    () => follower.lag.revisions,
  )
  registerGauge(
    registry,
    'quorate_standby_compaction_margin_revisions',
    "Revisions by which the standby is ahead of the source's compaction.",
    () => follower.margin,
  )
  registerGauge(
    registry,
    'quorate_standby_comparison_age_seconds',
    'Seconds since the hashes were last found equal, or since the start.',
    () => (nowMs() - (follower.comparedAtMs ?? startMs)) / 1000,
  )
  registerCounter(
    registry,
    'quorate_standby_outages_total',
    'The number of times that the source or the standby became unavailable.',
    () => follower.failures,
  )
  return registry
}
