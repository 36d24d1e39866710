import { expect, test, vi } from 'vitest'
import { REAL_FILES } from '../../../src/storage/files.ts'
import type { DiskSpace } from '../../../src/storage/free-space.ts'
import { mustOpenLog, temporaryDirectory } from '../../support/storage/storage.ts'

test('the log keeps its last reading of the free space while the query fails', async () => {
  const [first, second] = [1, 2].map((freeBytes) => ({ freeBytes, keptBytes: 0 }))
  const diskSpace = vi
    .fn<() => Promise<DiskSpace>>()
    .mockResolvedValueOnce(first!)
    .mockRejectedValueOnce(new Error('ESTALE'))
    .mockResolvedValueOnce(second!)
  const { store } = await mustOpenLog(await temporaryDirectory(), { ...REAL_FILES, diskSpace })
  const readings = [await store.diskSpace(), await store.diskSpace(), await store.diskSpace()]
  await store.close()
  expect(readings).toEqual([first, first, second])
})
