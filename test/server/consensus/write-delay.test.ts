import { describe, expect, test, vi } from 'vitest'

import { WriteDelay } from '../../../src/server/consensus/write-delay.ts'
import { put } from '../support/client.ts'
import { fakeTimers, status, TestCluster } from '../support/test-cluster.ts'
import { turns } from '../support/doubles.ts'
import { NodeHarness } from '../support/raft-node.ts'

fakeTimers()

describe('the delay of a write', () => {
  /** Each write has two entries and ends at time 0, with two more entries queued. */
  function afterWrites(
    tookMs: readonly number[],
    bytes = 100,
    delay = new WriteDelay(),
  ): WriteDelay {
    for (const ms of tookMs) delay.onWritten({ startMs: -ms, endMs: 0, entries: 2, bytes }, 2)
    return delay
  }

  test('lasts half a sync, and at most 10 ms', () => {
    expect(afterWrites([4, 4]).remainingMs(2, 0.5)).toBe(1.5)
    expect(afterWrites([500, 500]).remainingMs(2, 0)).toBe(10)
  })

  test('ends when the clients of the last write are back', () => {
    const delay = afterWrites([4, 4])
    expect([3, 4, 1].map((queued) => delay.remainingMs(queued, 1))).toEqual([1, 0, 0])
  })

  test('does not follow a fast write, a single slow write, or a large write', () => {
    const delays = [afterWrites([4, 1]), afterWrites([1, 4]), afterWrites([4, 4], 1_000_000)]
    expect(delays.map((delay) => delay.remainingMs(2, 0))).toEqual([0, 0, 0])
  })

  test('becomes rare if the clients do not come back', () => {
    const delay = afterWrites([4])
    let waits = 0
    for (let i = 0; i < 1000; i++) {
      if (afterWrites([4], 100, delay).remainingMs(2, 0) > 0) waits++
      expect(delay.remainingMs(2, 2)).toBe(0)
    }
    expect(waits).toBeGreaterThan(5)
    expect(waits).toBeLessThan(15)
  })
})

describe('a member with a slow disk', () => {
  async function sync(harness: NodeHarness, ...meanwhile: string[]): Promise<void> {
    await turns(2)
    harness.propose(...meanwhile)
    harness.clock.advance(4)
    await harness.finishWrite()
  }

  test('merges two groups of clients into one block', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a1')
    await sync(harness, 'b1')
    await sync(harness, 'a2')
    expect(harness.committedTexts).toEqual(['a1', 'b1'])
    harness.propose('b2')
    await turns(2)
    expect(harness.blockTexts).toEqual([['a1'], ['b1'], ['a2', 'b2']])
  })

  test('does not wait if there are other voters', async () => {
    const harness = await NodeHarness.leadingOthers()
    harness.propose('a1')
    await sync(harness, 'b1')
    await sync(harness, 'a2')
    expect(harness.blockTexts.at(-1)).toEqual(['a2'])
  })

  test('never delays a single client', async () => {
    const harness = await NodeHarness.leading()
    for (const text of ['a', 'b', 'c', 'd']) {
      harness.propose(text)
      await sync(harness)
    }
    expect(harness.committedTexts).toEqual(['a', 'b', 'c', 'd'])
  })

  test('writes on its own when no more entries come', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a1')
    await sync(harness, 'b1')
    await sync(harness, 'a2')
    expect(harness.writesWaiting).toBe(0)
    harness.clock.advance(2)
    vi.advanceTimersByTime(2)
    await turns(2)
    expect(harness.blockTexts.at(-1)).toEqual(['a2'])
  })
})

test('a cluster whose syncs all take 500 ms holds no election', async () => {
  const cluster = await TestCluster.start()
  const leader = await cluster.leader()
  const { raftTerm } = await status(leader)
  const disks = cluster.members.flatMap(({ logDisk, stateDisk }) => [logDisk, stateDisk])
  for (const disk of disks) disk.hold()
  const puts: Promise<unknown>[] = []
  for (let sync = 0; sync < 20; sync++) {
    puts.push(...cluster.members.map((member) => put(member, `${member.name} ${sync}`)))
    await cluster.advance(500)
    for (const disk of disks) disk.finishNewest()
  }
  for (const disk of disks) disk.release()
  await cluster.run(Promise.all(puts))
  for (const member of cluster.members) {
    expect(await status(member)).toMatchObject({
      leader: leader.id,
      raftTerm,
      header: { revision: 61 },
    })
  }
  await cluster.stop()
})
