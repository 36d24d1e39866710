import { expect, test, vi } from 'vitest'
import { REAL_FILES } from '../../../src/storage/files.ts'
import { UNLIMITED_SPACE, type DiskSpace } from '../../../src/storage/free-space.ts'
import { mustOpenLog, temporaryDirectory } from '../../support/storage/storage.ts'

test('the log keeps its last reading of the free space, or assumes no limit, while the query fails', async () => {
  const [first, second] = [1, 2].map((freeBytes) => ({ freeBytes, keptBytes: 0 }))
  const diskSpace = vi
    .fn<() => Promise<DiskSpace>>()
    .mockRejectedValueOnce(new Error('ENOSYS'))
    .mockResolvedValueOnce(first!)
    .mockRejectedValueOnce(new Error('ESTALE'))
    .mockResolvedValueOnce(second!)
  const { store } = await mustOpenLog(await temporaryDirectory(), { ...REAL_FILES, diskSpace })
  expect(await store.diskSpace()).toEqual(UNLIMITED_SPACE)
  const readings = [await store.diskSpace(), await store.diskSpace(), await store.diskSpace()]
  await store.close()
  expect(readings).toEqual([first, first, second])
})
