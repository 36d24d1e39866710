/** The leader's gauges of how far each connected follower is behind. */

import type { Registry } from 'prom-client'
import type { MemberId } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'
import { shortId } from '../short-id.ts'
import type { FollowerLags } from './follower-lag.ts'
import { registerSamples } from './plain-metric.ts'

export function registerFollowerLags(
  registry: Registry,
  lags: FollowerLags,
  membership: Membership,
): void {
  const register = (name: string, help: string, valueOf: (id: MemberId) => number): void =>
    registerSamples(registry, 'gauge', name, help, () =>
      lags.connected.map((id) => ({
        labels: { server_id: shortId(id), name: membership.get(id)?.name ?? '' },
        value: valueOf(id),
      })),
    )
  register(
    'quorate_follower_behind_seconds',
    'The time since that follower was last level with this leader.',
    (id) => lags.of(id).behindMs / 1000,
  )
  register(
    'quorate_follower_gaining',
    'Whether that follower is behind, and its lag is shrinking or it is receiving its first snapshot.',
    (id) => Number(lags.of(id).isGaining),
  )
}
