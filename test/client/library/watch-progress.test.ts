import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { PROGRESS_MS, WatchProgress } from '../../../src/client/library/watch-progress.ts'
import { ManualAlarmClock } from '../time/manual-clock.ts'

test.each([
  [0, { version: '3.4.30' }],
  [2, { version: '3.4.31' }],
  [0, { version: '3.5.12' }],
  [2, { version: '3.5.13' }],
  [2, { version: '3.6.0' }],
  [0, { watchId: 0n }],
  [0, { isPaused: true }],
  [1, { otherMembers: ['b'] }],
])('asks for progress %i times in two periods with %o', async (count, changes) => {
  const usual = { version: '3.7.0', watchId: 1n, isPaused: false, otherMembers: [] as string[] }
  const { version, watchId, isPaused, otherMembers } = { ...usual, ...changes }
  const status = async () => ({ version, header: { memberId: otherMembers.shift() ?? 'a' } })
  const [clock, askProgress] = [new ManualAlarmClock(), vi.fn()]
  const progress = new WatchProgress({ maintenance: { status } } as never, clock)
  progress.isPaused = isPaused
  progress.start({ response: { watchId, header: { memberId: 'a' } }, askProgress } as never)
  for (const isOver of [false, false, true]) {
    if (isOver) progress.stop()
    clock.advance(PROGRESS_MS)
    await nextTurn()
  }
  expect(askProgress).toHaveBeenCalledTimes(count)
})
