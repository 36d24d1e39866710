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

const HOURS_8 = 8 * 3_600_000

/** One of three members, which has read the others' clocks. `leads` are added to the true time. */
async function memberOfThree() {
  const leads = { own: 0, others: 0 }
  let nowMs = 2 * HOURS_8
  const logger = { warn: (_text: string): void => undefined }
  const ports = { clock: { nowMs: () => nowMs }, wallMs: () => nowMs + leads.own, logger }
  const time = new ClusterTime(ports as ClusterTimePorts)
  /** The others have answered once the result resolves. */
  const tick = async (): Promise<void> => {
    nowMs += 100
    time.tick({ ids: ['a', 'b'], isConnected: () => true, read: async () => nowMs + leads.others })
  }
  await tick()
  return { leads, tick, leadMs: () => time.nowMs() - nowMs }
}

test.for([HOURS_8, -HOURS_8, 2000])('follows at once when all clocks step by %i ms', async (ms) => {
  const { leads, tick, leadMs } = await memberOfThree()
  leads.own = leads.others = ms
  const answered = tick()
  expect(leadMs()).toBe(ms)
  await answered
  expect(leadMs()).toBe(ms)
})

test('ignores a step of its own clock until the others have stepped too', async () => {
  const { leads, tick, leadMs } = await memberOfThree()
  leads.own = HOURS_8
  await tick()
  expect(leadMs()).toBe(0)
  leads.others = HOURS_8
  await tick()
  expect(leadMs()).toBe(HOURS_8)
})

test('drops its correction as soon as its own clock is set right', async () => {
  const { leads, tick, leadMs } = await memberOfThree()
  leads.own = HOURS_8
  await tick()
  leads.own = 0
  expect(leadMs()).toBe(0)
})
