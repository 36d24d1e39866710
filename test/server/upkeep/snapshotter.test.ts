import fc from 'fast-check'
import { describe, expect, test } from 'vitest'

import { decodeCheckpoint } from '../../../src/server/apply/checkpoint.ts'
import type { Entry } from '../../../src/raft/types.ts'
import { Snapshotter } from '../../../src/server/upkeep/snapshotter.ts'
import { requestEntry } from '../support/arbitrary-entries.ts'
import { isSettled, recordingLogger, turns } from '../support/doubles.ts'
import { Member } from '../support/member.ts'
import { deleteRequest, k, putRequest } from '../support/requests.ts'
import { snapshotterOptions } from '../support/snapshotter.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

/** A member with a snapshotter, whose disk steps only when the test says so. */
class Harness {
  readonly member: Member
  readonly snapshotter: Snapshotter
  /** Each log compaction, with the checkpoint that was durable at that time. */
  readonly compactions: { readonly index: number; readonly durable: number }[] = []
  readonly #steps: (() => void)[]

  constructor(member: Member, snapshotCount: number) {
    this.member = member
    this.#steps = member.holdDisk()
    this.snapshotter = new Snapshotter(
      member.applier,
      member.state,
      async (index) => void this.compactions.push({ index, durable: this.durableOnDisk }),
      snapshotterOptions({ snapshotCount }),
      recordingLogger(),
    )
  }

  static async start(snapshotCount = 10, sweptKeysMin = Infinity): Promise<Harness> {
    return new Harness(await Member.start(undefined, sweptKeysMin), snapshotCount)
  }

  get durableOnDisk(): number {
    const { checkpoint } = this.member.disk
    if (checkpoint === undefined) return 0
    return decodeCheckpoint(checkpoint)?.appliedIndex ?? 0
  }

  /** The last index that the snapshotter has reported as durable. */
  get durableIndex(): number {
    return this.compactions.at(-1)?.index ?? 0
  }

  get saving(): boolean {
    return this.#steps.length > 0
  }

  apply(count: number): void {
    const { applier } = this.member
    for (let i = 0; i < count; i++) {
      const value = putRequest({ key: k(`k${i % 10}`) })
      this.member.apply(requestEntry({ case: 'put', value }, applier.appliedIndex + 1))
    }
    this.snapshotter.onApplied()
  }

  async diskStep(): Promise<void> {
    this.#steps.shift()?.()
    await turns()
  }

  async finishSave(): Promise<void> {
    while (this.saving) await this.diskStep()
  }
}

describe('automatic checkpoints', () => {
  test('running sweeps neither delay a checkpoint nor appear in it', async () => {
    const harness = await Harness.start(10, 1)
    const { member } = harness
    const entries: Entry[] = []
    const emptied = (): void => {
      for (let i = 0; i < 300; i++) {
        const value = putRequest({ key: k(`k${i}`) })
        entries.push(requestEntry({ case: 'put', value }, entries.length + 1))
      }
      const value = deleteRequest({ key: k('k'), rangeEnd: k('l') })
      entries.push(requestEntry({ case: 'deleteRange', value }, entries.length + 1))
      for (const entry of entries.slice(member.applier.appliedIndex)) member.apply(entry)
    }
    emptied()
    harness.snapshotter.onApplied()
    for (let turn = 0; turn < 20 && harness.durableOnDisk === 0; turn++) {
      emptied()
      expect(member.applier.isSweeping).toBe(true)
      await harness.diskStep()
    }
    expect(harness.durableOnDisk).toBe(301)
    await member.crash()
    const restarted = await Member.start(member.disk)
    expect(restarted.applier.appliedIndex).toBe(301)
    for (const entry of entries.slice(301)) restarted.apply(entry)
    expect(restarted.applier.checkpoint()).toEqual(member.applier.checkpoint())
  })

  test('saves as soon as the configured number of entries has been applied', async () => {
    const harness = await Harness.start(10)
    harness.apply(9)
    expect(harness.saving).toBe(false)
    harness.apply(1)
    expect(harness.saving).toBe(true)
    await harness.finishSave()
    expect(harness.durableIndex).toBe(10)
    harness.apply(9)
    expect(harness.saving).toBe(false)
    harness.apply(1)
    await harness.finishSave()
    expect(harness.durableOnDisk).toBe(20)
  })

  test('counts from the checkpoint that the member started from', async () => {
    const first = await Harness.start(10)
    first.apply(8)
    void first.member.save()
    await first.finishSave()
    const again = new Harness(await Member.start(first.member.disk), 10)
    again.apply(9)
    expect(again.saving).toBe(false)
    again.apply(1)
    expect(again.saving).toBe(true)
  })

  test('saves one checkpoint at a time, however much is applied in the meantime', async () => {
    const harness = await Harness.start(10)
    harness.apply(10)
    harness.apply(30)
    await harness.diskStep()
    harness.apply(30)
    await harness.finishSave()
    expect(harness.durableIndex).toBe(10)
    harness.apply(1)
    await harness.finishSave()
    expect(harness.durableIndex).toBe(71)
  })
})

describe('the durable index', () => {
  test('advances only when the barrier and the record are on disk', async () => {
    const harness = await Harness.start(10)
    harness.apply(10)
    expect(harness.durableIndex).toBe(0)
    await harness.diskStep()
    expect(harness.durableIndex).toBe(0)
    await harness.diskStep()
    expect(harness.durableIndex).toBe(10)
  })
})

describe('the log', () => {
  test('may be compacted once a checkpoint is durable', async () => {
    const harness = await Harness.start(10)
    harness.apply(10)
    expect(harness.compactions).toEqual([])
    await harness.finishSave()
    expect(harness.compactions).toEqual([{ index: 10, durable: 10 }])
  })

  test('never compacts beyond the durable checkpoint, wherever the disk stops', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.integer({ min: 1, max: 4000 }), { minLength: 3, maxLength: 12 }),
        fc.array(fc.integer({ min: 0, max: 2 }), { minLength: 12, maxLength: 12 }),
        async (batches, steps) => {
          const harness = await Harness.start(1000)
          for (const [i, batch] of batches.entries()) {
            harness.apply(batch)
            for (let step = 0; step < (steps[i] ?? 0); step++) await harness.diskStep()
          }
          for (const { index, durable } of harness.compactions) {
            expect(index).toBeLessThanOrEqual(durable)
          }
        },
      ),
      { numRuns: 5 * TEST_FACTOR },
    )
  })
})

describe('take', () => {
  test('saves at once, however few entries there are', async () => {
    const harness = await Harness.start(1000)
    harness.apply(3)
    const taken = harness.snapshotter.take()
    await harness.finishSave()
    await taken
    expect(harness.durableOnDisk).toBe(3)
  })

  test('does nothing if all applied entries are saved', async () => {
    const harness = await Harness.start(10)
    harness.apply(10)
    await harness.finishSave()
    await harness.snapshotter.take()
    expect(harness.saving).toBe(false)
  })

  test('does not accept a running checkpoint that began before the requested index', async () => {
    const harness = await Harness.start(10)
    harness.apply(10)
    harness.apply(2)
    const taken = harness.snapshotter.take()
    await harness.diskStep()
    await harness.diskStep()
    expect(harness.durableOnDisk).toBe(10)
    expect(await isSettled(taken)).toBe(false)
    await harness.finishSave()
    await taken
    expect(harness.durableOnDisk).toBe(12)
  })

  test('serves two concurrent calls with one checkpoint', async () => {
    const harness = await Harness.start(1000)
    harness.apply(3)
    const both = Promise.all([harness.snapshotter.take(), harness.snapshotter.take()])
    await harness.diskStep()
    await harness.diskStep()
    await both
    expect(harness.saving).toBe(false)
  })
})

test('stopping waits for the checkpoint in progress', async () => {
  const harness = await Harness.start(10)
  harness.apply(10)
  const stopped = harness.snapshotter.pause()
  expect(await isSettled(stopped)).toBe(false)
  await harness.finishSave()
  await stopped
})

describe('large entries', () => {
  const MIB = 1024 * 1024

  test('trigger a checkpoint by their size', async () => {
    const harness = await Harness.start(10_000)
    for (let i = 0; i < 6; i++) {
      harness.snapshotter.onEntry(64 * MIB)
      harness.apply(1)
      expect(harness.saving).toBe(true)
      while (harness.saving) await harness.diskStep()
      await turns(2)
    }
    const { appliedIndex } = harness.member.applier
    expect(harness.durableOnDisk).toBe(appliedIndex)
    expect(harness.compactions.at(-1)?.index).toBe(appliedIndex)
    for (const { index, durable } of harness.compactions) expect(index).toBeLessThanOrEqual(durable)
  })

  test('count from the last checkpoint, however small each entry is', async () => {
    const harness = await Harness.start(10_000)
    let checkpoints = 0
    for (let i = 0; i < 130; i++) {
      harness.snapshotter.onEntry(MIB)
      harness.apply(1)
      if (harness.saving) checkpoints++
      while (harness.saving) await harness.diskStep()
    }
    expect(checkpoints).toBe(2)
  })

  test('change nothing below the limits', async () => {
    const harness = await Harness.start(10_000)
    harness.snapshotter.onEntry(63 * MIB)
    harness.apply(1)
    expect(harness.saving).toBe(false)
    expect(harness.compactions).toEqual([])
  })
})
