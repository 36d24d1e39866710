import fc from 'fast-check'
import { expect, test } from 'vitest'
import { IntervalTree } from '../../src/base/interval-tree.ts'
import type { Key } from '../../src/base/key.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

interface Interval {
  readonly start: Key
  readonly end: Key | undefined
  readonly value: number
}

const anyKey = fc.string({
  unit: fc.constantFrom('a', 'b', 'c', 'd'),
  maxLength: 3,
}) as fc.Arbitrary<Key>
const anyInterval: fc.Arbitrary<Interval> = fc.record({
  start: anyKey,
  end: fc.option(anyKey, { nil: undefined }),
  value: fc.nat(3),
})
const anyCommand = fc.record({ adds: fc.nat(2).map((n) => n > 0), interval: anyInterval })

const ascending = (a: number, b: number): number => a - b
const nameOf = ({ start, end, value }: Interval): string => JSON.stringify([start, end, value])

test('finds the same values as a plain list after any adds and deletes', () => {
  fc.assert(
    fc.property(
      fc.array(anyCommand, { maxLength: 80, size: 'max' }),
      fc.array(anyKey, { minLength: 5 }),
      (commands, keys) => {
        const tree = new IntervalTree<number>()
        const list = new Map<string, Interval>()
        for (const { adds, interval } of commands) {
          const { start, end, value } = interval
          const isKnown = list.has(nameOf(interval))
          if (adds) {
            expect(tree.add(start, end, value)).toBe(!isKnown)
            list.set(nameOf(interval), interval)
          } else {
            expect(tree.delete(start, end, value)).toBe(isKnown)
            list.delete(nameOf(interval))
          }
          expect(tree.size).toBe(list.size)
          // Knuth, volume 3, 6.2.3: the height of a balanced tree.
          const nodes = new Set([...list.values()].map(({ start, end }) => `${start},${end}`)).size
          expect(tree.height).toBeLessThanOrEqual(1.4405 * Math.log2(nodes + 2))
        }
        for (const key of keys) {
          const found: Set<number>[] = []
          tree.collect(key, found)
          const expected = [...list.values()]
            .filter(({ start, end }) => start <= key && (end === undefined || key < end))
            .map(({ value }) => value)
          expect(found.flatMap((set) => [...set]).toSorted(ascending)).toEqual(
            expected.toSorted(ascending),
          )
        }
      },
    ),
    { numRuns: 400 * TEST_FACTOR },
  )
})

test('ten thousand ascending intervals need at most 20 levels, and can be deleted again', () => {
  const tree = new IntervalTree<number>()
  const keyOf = (i: number): Key => String(i).padStart(6, '0') as Key
  for (let i = 0; i < 10_000; i++) tree.add(keyOf(i), keyOf(i + 5), i)
  expect(tree.height).toBeLessThanOrEqual(20)
  const found: Set<number>[] = []
  tree.collect(keyOf(5000), found)
  expect(found.flatMap((set) => [...set])).toEqual([4996, 4997, 4998, 4999, 5000])
  for (let i = 0; i < 10_000; i += 2) tree.delete(keyOf(i), keyOf(i + 5), i)
  expect(tree.height).toBeLessThanOrEqual(18)
  for (let i = 1; i < 10_000; i += 2) tree.delete(keyOf(i), keyOf(i + 5), i)
  expect([tree.size, tree.height]).toEqual([0, 0])
})

test('finds the intervals that share a key with a range, in the order of their starts', () => {
  fc.assert(
    fc.property(
      fc.array(anyInterval, { maxLength: 40, size: 'max' }),
      anyInterval,
      (all, range) => {
        const tree = new IntervalTree<Interval>()
        for (const one of all) tree.add(one.start, one.end, one)
        const isBefore = (key: Key, end: Key | undefined): boolean => end === undefined || key < end
        const expected = all.filter(
          ({ start, end }) => isBefore(start, range.end) && isBefore(range.start, end),
        )
        const found = tree.overlapping(range.start, range.end)
        expect(found.map(nameOf).toSorted()).toEqual(expected.map(nameOf).toSorted())
        expect(found.map(({ start }) => start)).toEqual(
          expected.map(({ start }) => start).toSorted(),
        )
      },
    ),
    { numRuns: 400 * TEST_FACTOR },
  )
})
