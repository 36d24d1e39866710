import { expect, test } from 'vitest'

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
