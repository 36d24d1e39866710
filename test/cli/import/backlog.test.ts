/** What waits for the target of an import. */

import { expect, test } from 'vitest'
import type { Key } from '../../../src/base/key.ts'
import { Backlog } from '../../../src/cli/import/backlog.ts'

test('an import goes on from the last change that it has got, whatever the source has told', async () => {
  const backlog = new Backlog()
  const change = { key: 'a' as Key, value: undefined }
  await backlog.add([change], 5)
  await backlog.add([], 9)
  expect(await backlog.take()).toEqual({ changes: [change], revision: 9, changedAt: 5 })
  await backlog.add([change], 7)
  expect(await backlog.take()).toEqual({ changes: [change], revision: 9, changedAt: 7 })
})
