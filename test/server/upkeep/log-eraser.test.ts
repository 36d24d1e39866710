import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { RaftStatus } from '../../../src/raft/status.ts'
import { SlicedReads } from '../../../src/server/reads/sliced-reads.ts'
import { eraseLog } from '../../../src/server/upkeep/log-eraser.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Starts to erase a log that ends at index 10. */
function erasing({ applied = 10, isInstalling = false, behind = [] as boolean[] }) {
  const steps: string[] = []
  eraseLog({
    log: { seal: async () => 10 },
    raftNode: { isInstalling, status: () => ({ applied }) as RaftStatus },
    retention: {
      followersBefore: () => behind.map((hasSnapshot) => ({ hasSnapshot })),
      erase: async (index) => void steps.push(`erase ${index}`),
    },
    snapshotter: { take: async () => void steps.push('checkpoint') },
    reads: new SlicedReads({ nowMs: () => 0 }),
  }).catch((error: Error) => steps.push(error.message))
  return steps
}

test('waits for a follower that is slightly behind', async () => {
  const behind = [false]
  const steps = erasing({ behind })
  await vi.advanceTimersByTimeAsync(1000)
  expect(steps).toEqual([])
  behind.pop()
  await vi.advanceTimersByTimeAsync(100)
  expect(steps).toEqual(['checkpoint', 'erase 10'])
})

test('gives up on a follower that stays behind', async () => {
  const steps = erasing({ behind: [false] })
  await vi.runAllTimersAsync()
  expect(steps).toEqual(['checkpoint', 'erase 10'])
})

test.for([
  [{ applied: 9 }, 'has not applied'],
  [{ isInstalling: true }, 'has not applied'],
  [{ behind: [true] }, 'after its snapshot'],
] satisfies [object, string][])('fails and keeps the log with %j', async ([setting, reason]) => {
  const steps = erasing(setting)
  await vi.runAllTimersAsync()
  expect(steps).toEqual([expect.stringContaining(reason)])
})
