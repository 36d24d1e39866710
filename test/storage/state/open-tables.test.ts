import { join } from 'node:path'
import { expect, test } from 'vitest'

import { type Files, REAL_FILES } from '../../../src/storage/files.ts'
import { openStateStore } from '../../../src/storage/state/state-store.ts'
import { bytes } from '../../support/bytes.ts'
import { quietOptions, temporaryDirectory } from '../../support/storage/storage.ts'

test('a state keeps its extra tables open, also after a snapshot has replaced it', async () => {
  const live = join(await temporaryDirectory(), 'state')
  const limits: number[] = []
  const files: Files = {
    ...REAL_FILES,
    openLevel(directory, options, checkedFrom) {
      if (directory === live) limits.push(options.maxOpenFiles)
      return REAL_FILES.openLevel(directory, options, checkedFrom)
    },
  }
  const opened = await openStateStore(live, {
    ...quietOptions(),
    files,
    memory: { extraOpenTables: 3000 },
  })
  if (!opened.ok) throw new Error(opened.message)
  const staged = await opened.store.stage()
  await staged.finish(bytes('checkpoint'))
  await opened.store.install(staged)
  await opened.store.close()
  expect(limits).toEqual([3800, 3800])
})
