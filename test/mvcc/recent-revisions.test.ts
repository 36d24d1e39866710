import { expect, test } from 'vitest'

import { EMPTY_KEY } from '../../src/base/key.ts'
import type { Change } from '../../src/mvcc/change.ts'
import { CommittedRevision, RecentRevisions } from '../../src/mvcc/recent-revisions.ts'

test('keeps a revision for one whole period, and always the newest', () => {
  const recent = new RecentRevisions(1, 100, Infinity)
  const push = (revision: number) => recent.push(new CommittedRevision({ revision, changes: [] }))
  const firstAfterDrop = (): number => {
    recent.dropOld()
    return recent.first
  }
  ;[1, 2].forEach(push)
  expect(firstAfterDrop()).toBe(1)
  ;[3, 4].forEach(push)
  expect([firstAfterDrop(), firstAfterDrop(), firstAfterDrop()]).toEqual([3, 4, 4])
})

test('counts the objects of a transaction with many short records', () => {
  const recent = new RecentRevisions(1, 100, 30_000)
  const change: Change = {
    type: 'put',
    key: EMPTY_KEY,
    record: new Uint8Array(20),
  }
  const changes = Array.from({ length: 100 }, () => change)
  for (const revision of [1, 2]) recent.push(new CommittedRevision({ revision, changes }))
  expect(recent.first).toBe(2)
})
