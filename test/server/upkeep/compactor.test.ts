import { describe, expect, test, vi, type MockInstance } from 'vitest'

import { decodeCheckpoint } from '../../../src/server/apply/checkpoint.ts'
import { Compactor } from '../../../src/server/upkeep/compactor.ts'
import { Snapshotter } from '../../../src/server/upkeep/snapshotter.ts'
import type { RecordView, StateStore } from '../../../src/storage/ports.ts'
import { requestEntry } from '../support/arbitrary-entries.ts'
import { isSettled, ManualClock, recordingLogger, turns, turnsUntil } from '../support/doubles.ts'
import { Member } from '../support/member.ts'
import { k, putRequest } from '../support/requests.ts'
import { snapshotterOptions } from '../support/snapshotter.ts'

class Harness {
  readonly member: Member
  readonly compactor: Compactor
  readonly clock = new ManualClock()
  staggerMs = 0
  quotaBytes = Infinity
  readonly #steps: (() => void)[]

  constructor(member: Member) {
    this.member = member
    const logger = recordingLogger()
    this.#steps = member.holdDisk()
    const { state } = member
    const forget = async (): Promise<void> => undefined
    const snapshotter = new Snapshotter(member.applier, state, forget, snapshotterOptions(), logger)
    const { store } = member.applier
    const quotaBytes = (): number => this.quotaBytes
    this.compactor = new Compactor({
      store,
      state,
      get quotaBytes() {
        return quotaBytes()
      },
      snapshotter,
      clock: this.clock,
      random: { below: () => this.staggerMs },
      logger,
      saveIndex: async () => undefined,
      onIndexCompacted: () => undefined,
    })
  }

  /** `keys` keys, each put `versions` times. */
  static async filled(keys: number, versions: number): Promise<Harness> {
    const harness = new Harness(await Member.start())
    for (let i = 0; i < keys * versions; i++) harness.put(`k${100_000 + (i % keys)}`)
    return harness
  }

  get store(): Member['applier']['store'] {
    return this.member.applier.store
  }

  get records(): number {
    return this.member.state.recordsInUse
  }

  /** The finished index compaction that the checkpoint on disk records. */
  get durablyCompacted(): number {
    const { checkpoint } = this.member.disk
    return (checkpoint && decodeCheckpoint(checkpoint)?.finishedCompactRevision) ?? -1
  }

  get deadBytes(): number {
    return this.member.state.deadBytes
  }

  put(key: string): void {
    this.#apply({ case: 'put', value: putRequest({ key: k(key) }) })
  }

  compact(revision: number, physical = false): void {
    this.#apply({ case: 'compaction', value: { revision, physical } })
    this.compactor.schedule()
  }

  get diskWaits(): boolean {
    return this.#steps.length > 0
  }

  async diskStep(): Promise<void> {
    this.#steps.shift()?.()
    await turns()
  }

  /** Completes disk steps until the condition holds. */
  async runUntil(condition: () => boolean): Promise<void> {
    await turnsUntil(() => {
      this.#steps.shift()?.()
      return condition()
    })
  }

  #apply(request: Parameters<typeof requestEntry>[0]): void {
    this.member.apply(requestEntry(request, this.member.applier.appliedIndex + 1))
  }
}

describe('removing compacted history', () => {
  test('deletes records only when a checkpoint with the compaction is on disk', async () => {
    const harness = await Harness.filled(3, 3)
    harness.compact(10, true)
    await turnsUntil(() => harness.diskWaits)
    const { deadBytes } = harness
    await harness.diskStep()
    await turns(20)
    expect([harness.records, harness.deadBytes, harness.durablyCompacted]).toEqual([
      3,
      deadBytes,
      -1,
    ])
    await harness.runUntil(() => harness.deadBytes === 0)
    expect(harness.durablyCompacted).toBe(10)
  })

  test('continues with a compaction that was applied during the previous one', async () => {
    const harness = await Harness.filled(2000, 2)
    harness.compact(3001)
    await turnsUntil(() => harness.records < 4000)
    harness.compact(4001)
    await harness.runUntil(() => harness.durablyCompacted === 4001)
    expect(harness.records).toBe(2000)
  })

  test('runs in slices and yields between them', async () => {
    const harness = await Harness.filled(2000, 2)
    harness.compact(4001)
    const sizes = new Set<number>()
    await turnsUntil(() => {
      sizes.add(harness.records)
      return harness.store.finishedCompactRevision === 4001
    })
    expect(sizes.size).toBeGreaterThan(2)
  })

  test('yields after each record that it has to wait for', async () => {
    const harness = await Harness.filled(1, 21)
    const { state } = harness.member
    const discard = state.discard.bind(state)
    state.discard = (key) => {
      harness.clock.advance(5)
      return discard(key)
    }
    harness.compact(22)
    const sizes = new Set<number>()
    await turnsUntil(() => sizes.add(harness.records).has(1))
    expect(sizes.size).toBe(21)
  })

  test('waits for readers of the history that it would remove', async () => {
    const harness = await Harness.filled(3, 3)
    const pin = harness.store.pin(5)
    harness.compact(10)
    await turns(20)
    expect(harness.records).toBe(9)
    pin.release()
    await turnsUntil(() => harness.store.finishedCompactRevision === 10)
    expect(harness.records).toBe(3)
  })

  test('deletes records while an export is open, and the export still has them', async () => {
    const harness = await Harness.filled(2000, 2)
    let records: RecordView | undefined
    void harness.member.state
      .exportRecords(() => undefined)
      .then((exported) => (records = exported.records))
    await harness.runUntil(() => records !== undefined)
    harness.compact(4001)
    await harness.runUntil(() => harness.store.finishedCompactRevision === 4001)
    let count = 0
    for await (const batch of records ?? []) count += batch.length
    expect([harness.records, count]).toEqual([2000, 4000])
  })

  test('reclaims space between back-to-back scans', async () => {
    const harness = await Harness.filled(2000, 2)
    harness.compact(4001, true)
    await harness.runUntil(() => harness.records < 4000)
    let isOver = false
    let scans = 0
    const scanning = (async () => {
      for (; !isOver; scans++) {
        for await (const _ of harness.member.state.scan(Buffer.of(0), Buffer.of(255)))
          await turns(50)
        await turns(1)
      }
    })()
    await harness.runUntil(() => harness.deadBytes === 0)
    expect(harness.records).toBe(2000)
    isOver = true
    await scanning
    expect(scans).toBeLessThan(60)
  })

  test('resumes an unfinished compaction after a restart', async () => {
    const before = await Harness.filled(2000, 2)
    before.compact(4001)
    await before.runUntil(() => before.records < 4000)
    const stopped = before.compactor.stop()
    await before.runUntil(() => true)
    await stopped
    expect(before.store.finishedCompactRevision).toBe(-1)
    expect(before.records).toBeGreaterThan(2000)
    const saved = before.member.save()
    await before.runUntil(() => before.member.disk.checkpoint !== undefined)
    await saved
    await before.member.crash()
    const after = new Harness(await Member.start(before.member.disk))
    after.compactor.schedule()
    await after.runUntil(() => after.store.finishedCompactRevision === 4001)
    expect(after.records).toBe(2000)
    expect(after.store.keyCount).toBe(2000)
  })
})

/** Each run takes a turn and frees nothing, until the spy is restored. */
function withEndlessRewrite({ member }: Harness): MockInstance<StateStore['reclaim']> {
  return vi.spyOn(member.state, 'reclaim').mockImplementation(() => turns().then(() => true))
}

describe('reclaiming space', () => {
  /** Leaves six dead records, which are too few to reclaim. */
  async function withDeadRecords(): Promise<Harness> {
    const harness = await Harness.filled(3, 3)
    harness.compact(10)
    await harness.runUntil(() => harness.durablyCompacted === 10)
    await turns(20)
    expect(harness.deadBytes).toBeGreaterThan(0)
    return harness
  }

  test('a purge resolves at once when nothing was compacted', async () => {
    const harness = await Harness.filled(1, 2)
    await harness.compactor.purge()
    expect(harness.diskWaits).toBe(false)
  })

  test('a purge waits for the index compaction before it, but not for a later one', async () => {
    const harness = await Harness.filled(3, 3)
    harness.compact(7)
    const purged = harness.compactor.purge()
    expect(await isSettled(purged)).toBe(false)
    await harness.runUntil(() => harness.durablyCompacted === 7)
    harness.compact(10)
    await purged
    expect([harness.records, harness.deadBytes]).toEqual([6, 0])
  })

  test('a physical compaction purges a member that only applies it', async () => {
    const harness = await withDeadRecords()
    harness.put('new')
    harness.compact(11, true)
    await harness.runUntil(() => harness.deadBytes === 0)
    expect(harness.records).toBe(4)
  })

  test('a disk that becomes nearly full is purged, and one with room is not', async () => {
    const harness = await withDeadRecords()
    harness.compactor.tick()
    await turns(20)
    expect(harness.deadBytes).toBeGreaterThan(0)
    harness.member.state.isDiskNearlyFull = async () => true
    harness.clock.advance(1000)
    harness.compactor.tick()
    await turnsUntil(() => harness.deadBytes === 0)
  })

  test('dead records are kept up to a fifth of the free quota, also as the store grows', async () => {
    const harness = await withDeadRecords()
    const { deadBytes } = harness
    harness.quotaBytes = harness.member.state.bytesInUse + 5 * deadBytes
    harness.compactor.schedule()
    await turns(20)
    expect(harness.deadBytes).toBe(deadBytes)
    harness.put('new')
    harness.compactor.schedule()
    await turnsUntil(() => harness.deadBytes === 0)
  })

  test('a member near its quota does not wait before it reclaims', async () => {
    const harness = await Harness.filled(3, 3)
    harness.staggerMs = Infinity
    harness.quotaBytes = harness.member.state.bytesInUse
    harness.compact(10)
    await harness.runUntil(() => harness.durablyCompacted === 10 && harness.deadBytes === 0)
  })

  test.for([
    ['a physical compaction', true, Infinity],
    ['a compaction near the quota', false, 0],
  ] as const)('%s interrupts a long rewrite, but not a purge', async ([, physical, quotaBytes]) => {
    const harness = await Harness.filled(3, 3)
    const reclaim = withEndlessRewrite(harness)
    harness.quotaBytes = quotaBytes
    for (const revision of [7, 8]) {
      harness.compact(revision, physical)
      await harness.runUntil(() => harness.durablyCompacted === revision)
    }
    const purged = harness.compactor.purge()
    harness.compact(9, physical)
    const calls = reclaim.mock.calls.length
    await harness.runUntil(() => reclaim.mock.calls.length > calls + 50)
    expect(harness.store.finishedCompactRevision).toBe(8)
    reclaim.mockRestore()
    await purged
    await harness.runUntil(() => harness.durablyCompacted === 9)
  })

  test('a physical compaction waits for its index compaction, and for its rewrite while there is time', async () => {
    const harness = await Harness.filled(3, 3)
    const reclaim = withEndlessRewrite(harness)
    const pin = harness.store.pin(5)
    harness.compact(10, true)
    const hurried = harness.compactor.awaitPhysical(() => true)
    const patient = harness.compactor.awaitPhysical(() => false)
    expect(await isSettled(hurried)).toBe(false)
    pin.release()
    await hurried
    await harness.runUntil(() => reclaim.mock.calls.length > 0)
    expect([harness.records, await isSettled(patient)]).toEqual([3, false])
    reclaim.mockRestore()
    await patient
    expect(harness.deadBytes).toBe(0)
  })

  test('a physical compaction succeeds on a disk that is too full for its rewrite', async () => {
    const harness = await Harness.filled(3, 3)
    vi.spyOn(harness.member.state, 'reclaim').mockResolvedValue(false)
    harness.compact(10, true)
    const done = harness.compactor.awaitPhysical(() => false)
    await harness.runUntil(() => harness.durablyCompacted === 10)
    await expect(done).resolves.toBeUndefined()
  })

  test('kept records do not count as in use after a crash', async () => {
    const { member } = await withDeadRecords()
    await member.crash()
    expect((await Member.start(member.disk)).state.recordsInUse).toBe(3)
  })

  test('a purge fails on a full disk, and is finished when there is room', async () => {
    const harness = await withDeadRecords()
    const reclaim = vi.spyOn(harness.member.state, 'reclaim').mockResolvedValue(false)
    await expect(harness.compactor.purge()).rejects.toThrow('the disk is too full')
    await turns(20)
    expect(reclaim).toHaveBeenCalledOnce()
    reclaim.mockRestore()
    harness.compactor.tick()
    await turnsUntil(() => harness.deadBytes === 0)
  })

  test('a member waits before it writes, unless the next compaction is waiting', async () => {
    const harness = await Harness.filled(3, 3)
    harness.staggerMs = Infinity
    harness.compact(9)
    await turns(100)
    expect([harness.records, harness.diskWaits]).toEqual([4, false])
    harness.staggerMs = 0
    harness.compact(10)
    await harness.runUntil(() => harness.durablyCompacted === 10)
  })
})

describe('stopping', () => {
  test('ends a compaction that waits for a reader, and fails its callers', async () => {
    const harness = await Harness.filled(3, 3)
    harness.store.pin(5)
    harness.compact(10, true)
    const waits = [harness.compactor.purge(), harness.compactor.awaitPhysical(() => true)]
    const failures = Promise.all(waits.map((wait) => wait.catch((error: Error) => error.message)))
    await turns(5)
    await harness.compactor.stop()
    expect(await failures).toEqual(Array(2).fill('etcdserver: server stopped'))
    expect(harness.records).toBe(9)
  })

  test('leaves later compactions for the next start', async () => {
    const harness = await Harness.filled(3, 3)
    await harness.compactor.stop()
    harness.compact(10)
    await turns(5)
    expect(harness.diskWaits).toBe(false)
  })
})

test.each([
  { keys: 10, versions: 400 },
  { keys: 4000, versions: 2 },
])(
  'a compaction of $keys keys with $versions versions removes records faster than busy turns add them',
  async ({ keys, versions }) => {
    const harness = await Harness.filled(keys, versions)
    const revision = harness.store.currentRevision
    harness.compact(revision)
    let added = 0
    await harness.runUntil(() => {
      for (let i = 0; i < 100; i++) harness.put(`a${added++ % 10}`)
      return harness.store.finishedCompactRevision === revision
    })
    expect(added).toBeLessThan(keys * (versions - 1))
  },
)
