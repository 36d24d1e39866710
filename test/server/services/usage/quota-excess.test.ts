import { expect, test } from 'vitest'
import type { Store } from '../../../../src/mvcc/store.ts'
import { exceededLimit } from '../../../../src/server/services/usage/quota-excess.ts'
import type { FolderQuota } from '../../../../src/server/services/usage/quota-table.ts'
import { k, putRequest } from '../../support/requests.ts'

test.each([
  ['a.disabled', 9999, 0, undefined],
  ['a.disabled', 10_000, 0, 'keys'],
  ['a.disabled', 0, 9_000_000, undefined],
  ['a.disabled', 0, 10_000_100, 'bytes'],
  ['a', 0, 0, 'keys'],
])(
  'a full folder judges %s, after %i marks and %i bytes more, as %s',
  (name, marks, bytes, limit) => {
    const store = { count: () => 5 + marks, versionAt: () => undefined } as unknown as Store
    const quota = {
      prefix: k('/skydns/'),
      limits: { keys: 5, bytes: 100 },
      count: { bytes },
      markCount: () => marks,
    } as unknown as FolderQuota
    const put = { case: 'put', value: putRequest({ key: k(`/skydns/${name}`) }) } as const
    expect(exceededLimit(store, quota, [put])).toBe(limit)
  },
)
