import { expect, test } from 'vitest'

import { SharedRun } from '../../src/base/shared-run.ts'

test('calls during a run share the next run, and a later call gets a new one', async () => {
  let count = 0
  const shared = new SharedRun(async () => ++count)
  expect(await Promise.all([shared.run(), shared.run(), shared.run()])).toEqual([1, 2, 2])
  expect(await shared.run()).toBe(3)
})

test('a failed run rejects only its own callers', async () => {
  let count = 0
  const shared = new SharedRun(async () => {
    if (++count === 1) throw new Error('failure')
    return count
  })
  const [first, second] = [shared.run(), shared.run()]
  await expect(first).rejects.toThrow('failure')
  expect(await second).toBe(2)
})
