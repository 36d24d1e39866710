import { expect, test } from 'vitest'
import { ClusterTime, type ClusterTimePorts } from '../../../src/server/cluster/cluster-time.ts'

test.for([
  ['stands still after a small step back', 95_000, 100_000],
  ['follows a large step back', 50_000, 50_000],
  ['follows a step forward', 105_000, 105_000],
] as const)('the time of an idle member %s', ([, steppedMs, expectedMs]) => {
  let wallMs = 100_000
  const ports = { clock: { nowMs: () => 0 }, wallMs: () => wallMs }
  const time = new ClusterTime(ports as ClusterTimePorts)
  time.tick({ ids: [], isConnected: () => false, read: async () => undefined })
  wallMs = steppedMs
  expect(time.nowMs()).toBe(expectedMs)
})
