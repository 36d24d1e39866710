import { expect, test } from 'vitest'

import { keyFromText, type Key } from '../../../src/base/key.ts'
import { WriteBuffer } from '../../../src/storage/state/write-buffer.ts'

const key = keyFromText('key')

test('a write made while an older one of its key is flushed stays visible', () => {
  const buffer = new WriteBuffer()
  buffer.add(key, Buffer.from('old'))
  const flying = buffer.take(1)
  buffer.add(key, undefined)
  buffer.done(flying)
  expect(buffer.find(key)).toEqual({ key, value: undefined })
  buffer.done(buffer.take(1))
  expect(buffer.find(key)).toBeUndefined()
})

test('writes are taken in order, in batches of about the requested size', () => {
  const buffer = new WriteBuffer()
  for (let i = 0; i < 10; i++) buffer.add(keyFromText(`key ${i}`), Buffer.alloc(1000))
  const taken: string[] = []
  while (!buffer.isQueueEmpty) {
    const writes = buffer.take(2500)
    expect(writes.length).toBeLessThanOrEqual(3)
    taken.push(...writes.map((write) => write.key))
    buffer.done(writes)
  }
  expect(taken).toEqual(Array.from({ length: 10 }, (_, i) => `key ${i}`))
})

test('bytes counts queued and in-flight writes, and returns to zero', () => {
  const buffer = new WriteBuffer()
  buffer.add(key, Buffer.alloc(1000))
  buffer.add(key, Buffer.alloc(500))
  const all = buffer.bytes
  expect(all).toBeGreaterThan(1500)
  expect(buffer.queuedBytes).toBe(all)
  const flying = buffer.take(1)
  expect(buffer.bytes).toBe(all)
  expect(buffer.queuedBytes).toBeLessThan(all)
  buffer.done(flying)
  buffer.done(buffer.take(1))
  expect(buffer.bytes).toBe(0)
})

test('finds exactly the pending writes, however many have been flushed', () => {
  const buffer = new WriteBuffer()
  const keys = Array.from({ length: 10_000 }, (_, i) => keyFromText(`key ${i}`))
  const waiting = 100
  const isFound = (one: Key | undefined): boolean => buffer.find(one!) !== undefined
  const wrong = keys.filter((one, i) => {
    buffer.add(one, Buffer.of(i))
    if (i < waiting) return false
    buffer.done(buffer.take(1))
    return isFound(keys[i - waiting]) || !isFound(keys[i - waiting + 1])
  })
  expect(wrong).toEqual([])
})

test('takes no more writes than the count allows, however small they are', () => {
  const buffer = new WriteBuffer()
  for (const name of 'abcde') buffer.add(name as Key, undefined)
  const take = (): string[] => buffer.take(1e6, 2).map(({ key }) => key)
  expect([take(), take(), take()]).toEqual([['a', 'b'], ['c', 'd'], ['e']])
})
