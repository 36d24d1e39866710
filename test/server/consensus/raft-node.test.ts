import fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'

import { turns } from '../support/doubles.ts'
import { NodeHarness, OTHERS, VOTER } from '../support/raft-node.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

describe('group commit', () => {
  test('the proposals of one turn are one block, in order', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a', 'b', 'c')
    expect(harness.log.blocks).toEqual([])
    await turns(2)
    expect(harness.blockTexts).toEqual([['a', 'b', 'c']])
  })

  test('nothing is applied before its block is on disk', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a', 'b')
    await turns(10)
    expect(harness.committed).toEqual([])
    await harness.finishWrite()
    expect(harness.committedTexts).toEqual(['a', 'b'])
  })

  test('the rest of a batch waits for room, and no later entry overtakes it', async () => {
    const harness = await NodeHarness.leading()
    harness.appliesAtMost = 2
    harness.propose('a', 'b', 'c')
    await harness.settle()
    harness.propose('d')
    await harness.settle()
    expect(harness.committedTexts).toEqual(['a', 'b'])
    harness.isOverrun = false
    harness.node.tick()
    await harness.settle()
    expect(harness.committedTexts).toEqual(['a', 'b', 'c', 'd'])
  })

  test('at most one write is in flight, and later entries form the next block', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a')
    await turns(2)
    harness.propose('b')
    await turns(2)
    harness.propose('c')
    await turns(5)
    expect(harness.writesWaiting).toBe(1)
    expect(harness.blockTexts).toEqual([['a']])
    await harness.finishWrite()
    expect(harness.committedTexts).toEqual(['a'])
    expect(harness.blockTexts).toEqual([['a'], ['b', 'c']])
    await harness.finishWrite()
    expect(harness.committedTexts).toEqual(['a', 'b', 'c'])
  })

  test('entries are applied in the turn in which their write completes', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a')
    await turns(2)
    void harness.finishWrite()
    for (let i = 0; i < 5; i++) await Promise.resolve()
    expect(harness.committedTexts).toEqual(['a'])
  })

  test('every entry is applied once and in order, however proposals and writes interleave', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.constantFrom('propose', 'turn', 'write', 'tick', 'read'), { maxLength: 60 }),
        async (steps) => {
          const harness = await NodeHarness.leading()
          let proposed = 0
          for (const step of steps) {
            if (step === 'propose') harness.propose(String(proposed++))
            if (step === 'turn') await turns(1)
            if (step === 'write') await harness.finishWrite()
            if (step === 'tick') harness.node.tick()
            if (step === 'read') harness.node.readIndex(`r${proposed}`)
            expect(harness.writesWaiting).toBeLessThanOrEqual(1)
          }
          await harness.settle()
          const expected = Array.from({ length: proposed }, (_, i) => String(i))
          expect(harness.committedTexts).toEqual(expected)
          const indexes = harness.committed.map(({ index }) => index)
          expect(indexes).toEqual(indexes.map((_, i) => (indexes[0] ?? 0) + i))
          expect(harness.blockTexts.flat()).toEqual(expected)
        },
      ),
      { numRuns: 25 * TEST_FACTOR },
    )
  })
})

describe('a turn', () => {
  test('submits collected requests just before it takes the Ready', async () => {
    const harness = await NodeHarness.leading()
    harness.beforeReady = () => harness.node.readIndex('gathered')
    harness.node.schedule()
    await turns(2)
    expect(harness.events).toEqual(['read gathered at 1', 'advanced'])
  })

  test('reports entries, then read states, then that it has advanced', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a')
    await turns(2)
    harness.beforeReady = () => harness.node.readIndex('r')
    harness.events.length = 0
    await harness.finishWrite()
    expect(harness.events).toEqual(['committed 2', 'read r at 2', 'advanced'])
  })

  test('applies at most 1,000 entries, however small they are', async () => {
    const harness = await NodeHarness.leading()
    harness.propose(...Array<string>(1500).fill('a'))
    await harness.settle()
    const batches = harness.events.filter((event) => event.startsWith('committed'))
    expect(batches.map((event) => event.split(' ').length - 1)).toEqual([1000, 500])
  })

  test('applies a bounded batch of entries, and leaves the rest to the next turn', async () => {
    const harness = await NodeHarness.start({ maxBytes: 100 })
    harness.node.campaign()
    await harness.settle()
    harness.events.length = 0
    harness.propose('a'.repeat(60), 'b'.repeat(60), 'c'.repeat(60))
    await harness.settle()
    expect(harness.events.filter((event) => event.startsWith('committed'))).toEqual([
      'committed 2',
      'committed 3',
      'committed 4',
    ])
  })

  test('reports nothing if there is nothing to do', async () => {
    const harness = await NodeHarness.leading()
    harness.node.schedule()
    harness.node.schedule()
    await turns(3)
    expect(harness.events).toEqual([])
  })
})

describe('leadership', () => {
  test('a single voter wins once its vote is on disk, which is reported once', async () => {
    const harness = await NodeHarness.start()
    expect(harness.node).toMatchObject({ isLeader: false, leader: '', leaderChanges: 0 })
    harness.node.campaign()
    await turns(5)
    expect(harness.node.isLeader).toBe(false)
    await harness.settle()
    const leading = { isLeader: true, leader: VOTER, leaderChanges: 1, term: 1, committedIndex: 1 }
    expect(harness.node).toMatchObject(leading)
    const elected = `raft.node: ${VOTER} elected leader ${VOTER} at term 1`
    expect(harness.logger.messages.filter((message) => message === elected)).toHaveLength(1)
  })

  test('a win is reported early enough for held proposals to join the first block of the term', async () => {
    const harness = await NodeHarness.start()
    harness.whenLed = () => harness.propose('waited')
    harness.node.campaign()
    await harness.settle()
    const blocks = harness.log.blocks.map(({ entries }) => entries.map(({ data }) => String(data)))
    expect(blocks).toEqual([[], ['', 'waited']])
  })

  test('a single voter wins through ticks alone', async () => {
    const harness = await NodeHarness.start()
    for (let i = 0; i < 20; i++) harness.node.tick()
    await harness.settle()
    expect(harness.node.isLeader).toBe(true)
  })

  test('a proposal without a leader is refused', async () => {
    const harness = await NodeHarness.start()
    expect(harness.node.propose('EntryNormal', Buffer.from('a'))).toMatchObject({ ok: false })
  })
})

describe('the disk', () => {
  test('reports the duration of each synced write in seconds', async () => {
    const harness = await NodeHarness.leading()
    harness.synced.length = 0
    harness.propose('a')
    await turns(2)
    harness.clock.advance(250)
    await harness.finishWrite()
    expect(harness.synced).toEqual([0.25])
  })

  test('may block the thread only for a lone client on a single voter', async () => {
    const alone = await NodeHarness.leading()
    const amongOthers = await NodeHarness.leadingOthers()
    for (const harness of [alone, amongOthers]) {
      harness.log.mayBlock.length = 0
      for (let index = 2; index < 22; index++) {
        harness.callCount += index === 20 ? 2 : 1
        harness.propose('a')
        await harness.settle()
        if (harness === amongOthers) harness.acknowledge(OTHERS[0], index)
      }
    }
    // One write of the election counts, too.
    expect(alone.log.mayBlock.indexOf(true)).toBeGreaterThan(10)
    expect(alone.log.mayBlock.slice(-4)).toEqual([true, true, false, false])
    expect(amongOthers.log.mayBlock).toEqual(Array.from({ length: 20 }, () => false))
  })

  test('delivers unapplied entries exactly once after a restart', async () => {
    const before = await NodeHarness.leading()
    before.propose('a', 'b', 'c')
    await before.settle()
    before.disk.crash()
    const after = await NodeHarness.start({ disk: before.disk, applied: 2 })
    after.node.campaign()
    await after.settle()
    expect(after.committedTexts).toEqual(['b', 'c', ''])
  })

  test('goes on after its log is compacted', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a', 'b', 'c')
    await harness.settle()
    harness.node.compactLog(3)
    expect(harness.raw.status().firstIndex).toBe(4)
    harness.propose('d')
    await harness.settle()
    expect(harness.committedTexts.at(-1)).toBe('d')
  })
})

describe('stopping', () => {
  test('waits for the write in flight and applies nothing more', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a')
    await turns(2)
    let stopped = false
    void harness.node.stop().then(() => (stopped = true))
    await turns(2)
    expect(stopped).toBe(false)
    await harness.finishWrite()
    expect(stopped).toBe(true)
    expect(harness.committed).toEqual([])
  })

  test('resolves at once without a write in flight, and ends the loop', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a')
    await harness.node.stop()
    await turns(5)
    expect(harness.log.blocks).toEqual([])
    harness.node.tick()
    await turns(5)
    expect(harness.events).toEqual([])
  })
})

const [SECOND] = OTHERS

describe('a disk that stalls', () => {
  test('shows after an election timeout without a completed write', async () => {
    const harness = await NodeHarness.leading()
    harness.propose('a')
    await turns(2)
    harness.clock.advance(1000)
    expect(harness.node.isStalled).toBe(false)
    harness.clock.advance(1)
    expect(harness.node.isStalled).toBe(true)
    await harness.finishWrite()
    expect(harness.node.isStalled).toBe(false)
  })
})

describe('a new commit index', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
  afterEach(() => void vi.useRealTimers())

  /** Makes two writes at this interval. The second is durable here and on the second member. */
  async function written(gapMs: number): Promise<NodeHarness> {
    const harness = await NodeHarness.leadingOthers()
    harness.clock.advance(1000)
    for (const [index, text] of ['a', 'b'].entries()) {
      harness.propose(text)
      await harness.settle()
      harness.acknowledge(SECOND, index + 2)
      await harness.settle()
      if (index === 0) harness.clock.advance(gapMs)
      if (index === 0) harness.events.length = 0
    }
    expect(harness.committedTexts.at(-1)).toBe('b')
    return harness
  }

  const appends = ({ events }: NodeHarness): number =>
    events.filter((event) => event === `sent MsgApp to ${SECOND}`).length

  test('goes out at once when writes are rare', async () => {
    expect(appends(await written(2))).toBe(2)
  })

  test('waits briefly for the next entries when writes are frequent', async () => {
    const harness = await written(1)
    expect(appends(harness)).toBe(1)
    vi.advanceTimersByTime(1)
    await turns(3)
    expect(appends(harness)).toBe(1)
    vi.advanceTimersByTime(1)
    await turns(3)
    expect(appends(harness)).toBe(2)
    vi.advanceTimersByTime(10)
    await turns(3)
    expect(appends(harness)).toBe(2)
  })

  test('does not go out again after entries have carried it', async () => {
    const harness = await written(1)
    harness.propose('c')
    await turns(3)
    expect(appends(harness)).toBe(2)
    vi.advanceTimersByTime(10)
    await harness.settle()
    harness.acknowledge(SECOND, 4)
    await turns(3)
    expect(harness.committedTexts.at(-1)).toBe('c')
    expect(appends(harness)).toBe(2)
  })
})

describe('a late tick', () => {
  test('gets counted and logged on a leader, from two heartbeat intervals on', async () => {
    const harness = await NodeHarness.leading()
    harness.node.tick(100)
    expect(harness.node.lateHeartbeats).toBe(0)
    harness.node.tick(101)
    expect(harness.node.lateHeartbeats).toBe(1)
    const late = 'leader failed to send out heartbeats on time: the process was held up'
    expect(harness.logger.messages).toContain(late)
  })

  test('a follower ignores it', async () => {
    const harness = await NodeHarness.start()
    harness.node.tick(5000)
    expect(harness.node.lateHeartbeats).toBe(0)
  })
})

describe('a received snapshot', () => {
  const snapshot = (index: number): Parameters<NodeHarness['node']['offerSnapshot']>[0] => ({
    type: 'MsgSnap',
    from: SECOND,
    to: VOTER,
    term: 5,
    snapshot: {
      index,
      term: 5,
      confState: {
        voters: [VOTER, ...OTHERS],
        learners: [],
      },
    },
  })
  const follower = (): Promise<NodeHarness> => NodeHarness.start({ voters: [VOTER, ...OTHERS] })

  test('waits for the write in flight, and resets the log only after it is installed', async () => {
    const harness = await follower()
    const { disk, node } = harness
    const entries = [{ index: 1, term: 4, type: 'EntryNormal', data: Buffer.from('a') } as const]
    const fields = { from: SECOND, to: VOTER, term: 4, index: 0, logTerm: 0, commit: 0 }
    node.step({ type: 'MsgApp', ...fields, entries })
    await turns(3)
    expect(node.offerSnapshot(snapshot(10))).toBe(true)
    await turns(5)
    // The entry, and then the new term.
    expect(harness.events).not.toContain('snapshot at 10')
    await harness.settle()
    expect(harness.events).toContain('snapshot at 10')
    expect(node.isInstalling).toBe(true)
    expect((await disk.readLog()).compacted).toBe(0)
    harness.events.length = 0
    harness.putInPlace()
    await turns(3)
    expect(harness.events).toEqual([])
    await harness.finishWrite()
    expect(await disk.readLog()).toMatchObject({ compacted: 10, entries: [] })
    expect(harness.events.slice(0, 2)).toEqual(['installed', 'advanced'])
    expect(harness.events).toContain(`sent MsgAppResp to ${SECOND}`)
    expect(node).toMatchObject({ isInstalling: false, committedIndex: 10 })
  })

  test('the node ignores a snapshot that is not newer', async () => {
    const harness = await follower()
    expect(harness.node.offerSnapshot(snapshot(10))).toBe(true)
    expect(harness.node.offerSnapshot(snapshot(20))).toBe(false)
    await harness.settle()
    harness.putInPlace()
    await harness.settle()
    expect(harness.node.offerSnapshot(snapshot(10))).toBe(false)
    expect(harness.node.offerSnapshot(snapshot(20))).toBe(true)
  })

  test('finishes installing before the loop stops', async () => {
    const harness = await follower()
    harness.node.offerSnapshot(snapshot(10))
    await harness.settle()
    let stopped = false
    void harness.node.stop().then(() => (stopped = true))
    await turns(3)
    expect(stopped).toBe(false)
    harness.putInPlace()
    await harness.settle()
    expect(stopped).toBe(true)
    expect((await harness.disk.readLog()).compacted).toBe(10)
  })
})
