import { expect, test } from 'vitest'
import { FairQueue } from '../../src/base/fair-queue.ts'

/** An item's first letter names its owner. */
function queueOf(...items: string[]): FairQueue<string, string> {
  const queue = new FairQueue<string, string>()
  for (const item of items) queue.add(item.charAt(0), item)
  return queue
}

function takeAll(queue: FairQueue<string, string>): unknown[] {
  return Array.from({ length: queue.size }, () => queue.take())
}

test('owners take turns, and each gets its items in order', () => {
  const queue = queueOf('a1', 'a2', 'a3', 'b1', 'c1', 'b2')
  expect(takeAll(queue)).toEqual(['a1', 'b1', 'c1', 'a2', 'b2', 'a3'])
  expect(queue.take()).toBeUndefined()
})

test('an owner that is not ready keeps its place', () => {
  const queue = queueOf('a1', 'b1', 'b2')
  expect(queue.take((owner) => owner !== 'a')).toBe('b1')
  expect(queue.take(() => false)).toBeUndefined()
  expect(takeAll(queue)).toEqual(['a1', 'b2'])
})

test('deleting an item twice removes it once, and its owner with the last one', () => {
  const queue = queueOf('a1', 'b1')
  queue.delete('a', 'a1')
  queue.delete('a', 'a1')
  expect([queue.size, queue.has('a'), [...queue.owners()]]).toEqual([1, false, ['b']])
})
