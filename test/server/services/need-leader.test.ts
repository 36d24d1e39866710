import { expect, test, vi } from 'vitest'
import type { ClientCall } from '../../../src/server/caller.ts'
import { NeedLeader } from '../../../src/server/services/need-leader.ts'
import { ManualClock } from '../support/doubles.ts'

test.each([
  [false, 1],
  [true, 0],
])('a stream that is already canceled (%s) is cut off %i times', (cancelled, times) => {
  const clock = new ManualClock()
  const needLeader = new NeedLeader(clock, 1000)
  const responses = { send: vi.fn(), onDrain: vi.fn(), end: vi.fn(), fail: vi.fn() }
  const onCancel = (listener: () => void): void => (cancelled ? listener() : undefined)
  const cut = vi.spyOn(needLeader.bind(responses, { cancelled, onCancel } as ClientCall), 'cut')
  needLeader.tick(false)
  clock.advance(3000)
  needLeader.tick(false)
  needLeader.tick(false)
  expect(cut).toHaveBeenCalledTimes(times)
})
