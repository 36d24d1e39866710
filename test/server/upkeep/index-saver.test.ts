import { Readable } from 'node:stream'
import { describe, expect, test } from 'vitest'

import { decodeCheckpoint } from '../../../src/server/apply/checkpoint.ts'
import { readImage } from '../../../src/server/snapshot/index-image.ts'
import { Compactor } from '../../../src/server/upkeep/compactor.ts'
import { IndexSaver } from '../../../src/server/upkeep/index-saver.ts'
import { Snapshotter } from '../../../src/server/upkeep/snapshotter.ts'
import { requestEntry } from '../support/arbitrary-entries.ts'
import { recordingLogger } from '../support/doubles.ts'
import { Member } from '../support/member.ts'
import { k, putRequest } from '../support/requests.ts'
import { snapshotterOptions } from '../support/snapshotter.ts'

class Harness {
  readonly member: Member
  readonly saver: IndexSaver
  readonly compactor: Compactor
  readonly logger = recordingLogger()
  nowMs = 0

  constructor(member: Member, savedRecords?: number) {
    const { applier, state } = member
    const { logger } = this
    const compactLog = async (): Promise<void> => undefined
    const options = snapshotterOptions({ snapshotCount: Infinity })
    const snapshotter = new Snapshotter(applier, state, compactLog, options, logger)
    const { store, leases } = applier
    const clock = { nowMs: () => this.nowMs }
    const ports = { store, leases, state, snapshotter, clock, logger }
    this.member = member
    this.saver = new IndexSaver(ports, savedRecords, 1000)
    this.compactor = new Compactor({
      ...ports,
      random: { below: () => 0 },
      saveIndex: (isCancelled) => this.saver.saveAfterCompaction(isCancelled),
      quotaBytes: Infinity,
      onIndexCompacted: () => undefined,
    })
  }

  /** Returns a harness with a saved index of 1,500 keys in two versions each. */
  static async saved(): Promise<Harness> {
    const harness = new Harness(await Member.start())
    harness.put(1500)
    harness.put(1500)
    harness.saver.tick()
    await harness.saver.idle()
    return harness
  }

  compact(): void {
    const { applier } = this.member
    const value = { revision: applier.store.currentRevision, physical: false }
    this.member.apply(requestEntry({ case: 'compaction', value }, applier.appliedIndex + 1))
  }

  /** Runs `action` before the index is next saved. */
  beforeSave(action: () => void): void {
    const { state } = this.member
    const saveIndex = state.saveIndex.bind(state)
    state.saveIndex = (blocks) => {
      state.saveIndex = saveIndex
      action()
      return saveIndex(blocks)
    }
  }

  put(count: number): void {
    const { applier } = this.member
    for (let i = 0; i < count; i++) {
      const value = putRequest({ key: k(`k${i}`) })
      this.member.apply(requestEntry({ case: 'put', value }, applier.appliedIndex + 1))
    }
  }

  /** Returns the number of records in the image that a start would use. */
  async savedRecords(): Promise<number | undefined> {
    const { disk, state } = this.member
    if (disk.checkpoint === undefined) return undefined
    const image = await readImage(state.readIndex(), decodeCheckpoint(disk.checkpoint)!)
    return image?.revisionRanges.reduce((sum, { liveRecords }) => sum + liveRecords, 0)
  }
}

describe('the index saver', () => {
  test('saves under load once a quarter has changed, and then pauses in proportion', async () => {
    const harness = new Harness(await Member.start())
    const { saver } = harness
    const afterPuts = async (count: number, nowMs: number): Promise<number | undefined> => {
      harness.put(count)
      harness.nowMs = nowMs
      saver.tick()
      harness.nowMs += 10
      await saver.idle()
      return harness.savedRecords()
    }
    expect(await afterPuts(999, 0)).toBeUndefined()
    expect(await afterPuts(3001, 0)).toBe(4000)
    expect(await afterPuts(1000, 509)).toBe(4000)
    expect(await afterPuts(1, 510)).toBe(5001)
    expect(await afterPuts(999, 9999)).toBe(5001)
    expect(await afterPuts(1, 99_999)).toBe(6001)
  })

  test('saves at once when idle, unless the saved index is nearly current', async () => {
    const harness = new Harness(await Member.start(), 3000)
    const { saver } = harness
    for (const [count, records] of [
      [3099, undefined],
      [1, 3100],
      [99, 3100],
      [1, 3200],
    ] as const) {
      harness.put(count)
      saver.tick()
      saver.tick()
      await saver.idle()
      expect(await harness.savedRecords()).toBe(records)
    }
  })

  test('retries a minute after the disk was full', async () => {
    const harness = new Harness(await Member.start())
    const { member, saver, logger } = harness
    const { state } = member
    const saveIndex = state.saveIndex.bind(state)
    state.saveIndex = () => Promise.reject(new Error('no space left on device'))
    harness.put(2000)
    for (const nowMs of [0, 100, 59_999, 60_000]) {
      harness.nowMs = nowMs
      if (nowMs === 60_000) state.saveIndex = saveIndex
      saver.tick()
      await saver.idle()
      expect(await harness.savedRecords()).toBe(nowMs === 60_000 ? 2000 : undefined)
    }
    const failure = 'cannot save the key index: the next startup will be slower'
    expect(logger.messages.filter((message) => message === failure)).toHaveLength(1)
  })

  test('saves again after a snapshot has replaced the state', async () => {
    const harness = new Harness(await Member.start())
    const { saver, member } = harness
    harness.put(2000)
    const saveIdly = async (): Promise<number | undefined> => {
      saver.tick()
      saver.tick()
      await saver.idle()
      return harness.savedRecords()
    }
    expect(await saveIdly()).toBe(2000)
    await saver.pause()
    // An installed snapshot has no saved index.
    await member.state.saveIndex(Readable.from([]))
    expect(await saveIdly()).toBeUndefined()
    saver.resume()
    expect(await saveIdly()).toBe(2000)
  })

  test('leaves a usable index with every checkpoint of a compaction', async () => {
    const harness = await Harness.saved()
    const { member, compactor } = harness
    const { state } = member
    const found: (number | undefined)[] = []
    const saveCheckpoint = state.saveCheckpoint.bind(state)
    state.saveCheckpoint = async (checkpoint) => {
      await saveCheckpoint(checkpoint)
      found.push(await harness.savedRecords())
    }
    harness.compact()
    await member.save()
    await compactor.purge()
    expect(found).toEqual([3000, 3000, 1500])
  })

  test('completes the save after an index compaction although the next compaction has arrived', async () => {
    const harness = await Harness.saved()
    harness.compact()
    harness.beforeSave(() => {
      harness.put(1)
      harness.compact()
    })
    await harness.compactor.purge()
    await harness.compactor.stop()
    expect(await harness.savedRecords()).toBe(1501)
  })

  test('keeps the last index usable if the member stops during the save after an index compaction', async () => {
    const harness = await Harness.saved()
    const { member, compactor } = harness
    harness.compact()
    await new Promise((resolve) => {
      harness.beforeSave(() => resolve(compactor.stop()))
      compactor.schedule()
    })
    await member.save()
    expect(await harness.savedRecords()).toBe(3000)
  })

  test('saves the current index at a stop, even in the middle of a save', async () => {
    const harness = new Harness(await Member.start())
    harness.put(3000)
    harness.saver.tick()
    harness.put(10)
    await harness.saver.finish()
    expect(await harness.savedRecords()).toBe(3010)
  })
})
