import { expect, test, vi } from 'vitest'
import { RevisionStamps } from '../../../src/server/apply/revision-stamps.ts'
import { messageBytesOf, type StampBlock } from '../../../src/server/apply/stamp-block.ts'
import { loadStamps, StampSaver } from '../../../src/server/snapshot/saved-stamps.ts'
import { Disks } from '../../support/storage/disks.ts'
import { recordingLogger } from '../support/doubles.ts'
import { stamp, START_MS } from '../support/stamps.ts'

test('saves only changed files, catches up after a failure, and removes compacted ones', async () => {
  const { stamps: files } = (await new Disks().open()).state
  const [stamps, logger] = [new RevisionStamps(), recordingLogger()]
  const saver = new StampSaver(stamps, files, logger)
  const write = vi.spyOn(files, 'write')
  /** Returns the numbers of the files that it wrote. */
  const saveUpTo = async (last: number): Promise<number[]> => {
    for (let at = stamps.lastRevision + 100; at <= last; at += 100) stamp(stamps, at, START_MS + at)
    write.mockClear()
    await saver.save()
    return write.mock.calls.map(([number]) => number)
  }
  expect(await saveUpTo(200_000)).toEqual([0, 1])
  expect(await saveUpTo(200_000)).toEqual([])
  write.mockRejectedValueOnce(new Error('the disk is too full'))
  expect(await saveUpTo(250_000)).toEqual([1])
  expect(logger.messages).toEqual(['cannot save the times of revisions'])
  expect(await saveUpTo(300_000)).toEqual([1, 2])
  expect(await loadStamps(files, logger)).toEqual(stamps.blocks())
  stamps.compact(200_000)
  await saver.save()
  expect(await files.list()).toEqual([1, 2])

  vi.spyOn(files, 'read').mockResolvedValueOnce(undefined)
  const loaded = new RevisionStamps()
  loaded.adopt(await loadStamps(files, logger), 300_000)
  expect([loaded.timeOf(200_000), loaded.timeOf(300_000)]).toEqual([undefined, START_MS + 300_000])
})

test('writes a complete file again once its messages are dropped', async () => {
  const { stamps: files } = (await new Disks().open()).state
  const [stamps, logger] = [new RevisionStamps(), recordingLogger()]
  const saver = new StampSaver(stamps, files, logger)
  for (const last of [150_000, 300_000]) {
    for (let at = stamps.lastRevision + 10; at <= last; at += 10) {
      stamp(stamps, at, START_MS, '', String(at).padEnd(200))
    }
    await saver.save()
  }
  const sizes = (blocks: StampBlock[]): number[] => blocks.map(messageBytesOf)
  expect(sizes(stamps.blocks())[0]).toBe(0)
  expect(sizes(await loadStamps(files, logger))).toEqual(sizes(stamps.blocks()))
})
