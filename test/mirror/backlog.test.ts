/** The backlog of changes for an import's target. */

import { expect, test } from 'vitest'
import type { Key } from '../../src/base/key.ts'
import { Backlog } from '../../src/mirror/backlog.ts'

test('an import resumes from the last change received, not from the reported revision', async () => {
  const backlog = new Backlog()
  const change = { key: 'a' as Key, value: undefined }
  await backlog.add({ changes: [change], revision: 5, isPartial: false })
  await backlog.add({ changes: [], revision: 9, isPartial: false })
  expect(await backlog.take()).toEqual({
    changes: [change],
    revision: 9,
    changedAt: 5,
    isPartial: false,
  })
  await backlog.add({ changes: [change], revision: 7, isPartial: false })
  expect(await backlog.take()).toEqual({
    changes: [change],
    revision: 9,
    changedAt: 7,
    isPartial: false,
  })
})
