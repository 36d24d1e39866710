import { deepStrictEqual, ok, strictEqual } from 'node:assert'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { EMPTY_KEY, type Key } from '../../src/base/key.ts'
import { OrderedMap, type Run } from '../../src/base/ordered-map.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

interface Item {
  readonly live: boolean
  readonly stamp: number
  readonly ordinal?: number
}

const MEASURE = {
  live: (item: Item) => item.live,
  stamp: (item: Item) => item.stamp,
  swept: (_item: Item, stamp: number, ordinal: number) => ({ live: false, stamp, ordinal }),
}

/** The model: a plain Map, sorted when asked. */
class Model {
  readonly items = new Map<Key, Item>()

  entries(start?: Key, end?: Key): [Key, Item][] {
    return [...this.items]
      .filter(([key]) => (start === undefined || start <= key) && (end === undefined || key < end))
      .sort(([a], [b]) => (a < b ? -1 : 1))
  }
}

function entriesOf(map: OrderedMap<Item>, start?: Key, end?: Key, stamp?: number): [Key, Item][] {
  const entries: [Key, Item][] = []
  map.ascend(start, end, (key, item) => entries.push([key, item]) > 0, stamp)
  return entries
}

const anyKey = fc
  .oneof(
    fc.nat(400).map((n) => String(n).padStart(3, '0')),
    fc.string({ maxLength: 3 }),
  )
  .map((key) => key as Key)

const anyBound = fc.option(anyKey, { nil: undefined })

/** Runs of adjacent keys fill and empty whole nodes, which single keys rarely do. */
const anyOperation = fc.oneof(
  fc.record({ type: fc.constant('set'), key: anyKey, live: fc.boolean() }),
  fc.record({ type: fc.constant('delete'), key: anyKey }),
  fc.record({ type: fc.constant('set-run'), from: fc.nat(9999), count: fc.nat(900) }),
  fc.record({ type: fc.constant('delete-run'), from: fc.nat(9999), count: fc.nat(900) }),
  fc.record({ type: fc.constant('sweep'), from: fc.nat(9999), count: fc.nat(3000) }),
  fc.record({
    type: fc.constant('sweep-keys'),
    from: fc.nat(9999),
    count: fc.nat(3000),
    every: fc.integer({ min: 1, max: 90 }),
  }),
  fc.record({ type: fc.constant('walk') }),
)

function runKeys(from: number, count: number): Key[] {
  return Array.from({ length: count }, (_, i) => `r${String(from + i).padStart(5, '0')}` as Key)
}

interface Operation {
  readonly type: string
  readonly key?: Key
  readonly live?: boolean
  readonly from?: number
  readonly count?: number
  readonly every?: number
}

/** Walks all runs, which packs every leaf of a map that is large enough. */
function* runsOf(map: OrderedMap<Item>): Generator<Run<Item>> {
  let next: Key | undefined = EMPTY_KEY
  while (next !== undefined) {
    const run = map.runFrom(next)
    yield run
    next = run.next
  }
}

function copyOf(map: OrderedMap<Item>, size: number, packedSizeMin: number): OrderedMap<Item> {
  const copy = new OrderedMap<Item>(MEASURE, packedSizeMin)
  for (const { keys, values } of runsOf(map)) copy.append({ keys, values: [...values] }, size)
  return copy
}

function apply(operation: Operation, map: OrderedMap<Item>, model: Model, stamp: number): void {
  if (operation.type === 'walk') {
    const met = [...runsOf(map)].flatMap(({ keys, values }) => values.map((_, i) => keys.at(i)))
    expect(met).toEqual(model.entries().map(([key]) => key))
    return
  }
  if (operation.type === 'sweep') {
    const [start] = runKeys(operation.from ?? 0, 1)
    const end = runKeys((operation.from ?? 0) + (operation.count ?? 0), 1)[0]
    const live = model.entries(start, end).filter(([, item]) => item.live)
    expect(map.sweep(start, end, stamp)).toBe(live.length)
    live.forEach(([key], ordinal) => model.items.set(key, { live: false, stamp, ordinal }))
    return
  }
  if (operation.type === 'sweep-keys') {
    const { from = 0, count = 0, every = 1 } = operation
    const [start, end] = [...runKeys(from, 1), ...runKeys(from + count, 1)]
    const live = model.entries(start, end).filter(([, item]) => item.live)
    const keys = live.filter((_, i) => i % every === 0).map(([key]) => key)
    map.sweepKeys(keys, stamp)
    keys.forEach((key, ordinal) => model.items.set(key, { live: false, stamp, ordinal }))
    return
  }
  const single = operation.key === undefined ? [] : [operation.key]
  const keys = operation.from === undefined ? single : runKeys(operation.from, operation.count ?? 0)
  for (const key of keys) {
    if (operation.type.startsWith('set')) {
      const item = { live: operation.live ?? stamp % 3 !== 0, stamp }
      map.set(key, item)
      model.items.set(key, item)
    } else {
      strictEqual(map.delete(key), model.items.delete(key))
    }
  }
}

describe('OrderedMap', () => {
  it('matches a sorted array, with exact aggregates, after any operations', () => {
    fc.assert(
      fc.property(
        fc.array(anyOperation, { maxLength: 40, size: 'max' }),
        anyBound,
        anyBound,
        fc.constantFrom(0, 500, Infinity),
        (operations, start, end, packedSizeMin) => {
          const map = new OrderedMap<Item>(MEASURE, packedSizeMin)
          const model = new Model()
          operations.forEach((operation, stamp) => apply(operation, map, model, stamp))
          map.verify()
          expect(map.size).toBe(model.items.size)
          expect(map.liveCount).toBe(model.entries().filter(([, item]) => item.live).length)
          expect(entriesOf(map)).toEqual(model.entries())
          expect(entriesOf(map, start, end)).toEqual(
            end !== undefined && start !== undefined && end <= start
              ? []
              : model.entries(start, end),
          )
          for (const [key, item] of model.items) deepStrictEqual(map.get(key), item)
        },
      ),
      { numRuns: 10 * TEST_FACTOR },
    )
  })

  it('can be rebuilt from its runs and then modified', () => {
    fc.assert(
      fc.property(
        fc.array(anyOperation, { maxLength: 20, size: 'max' }),
        fc.array(anyOperation, { maxLength: 20, size: 'max' }),
        fc.constantFrom(0, Infinity),
        fc.constantFrom(0, Infinity),
        (operations, later, packedSizeMin, copyPackedSizeMin) => {
          const map = new OrderedMap<Item>(MEASURE, packedSizeMin)
          const model = new Model()
          operations.forEach((operation, stamp) => apply(operation, map, model, stamp))
          const copy = copyOf(map, map.size, copyPackedSizeMin)
          copy.verify()
          expect(entriesOf(copy)).toEqual(model.entries())
          later.forEach((operation, i) => apply(operation, copy, model, 20 + i))
          copy.verify()
          expect(entriesOf(copy)).toEqual(model.entries())
        },
      ),
      { numRuns: 10 * TEST_FACTOR },
    )
  })

  it('visits each surviving key once when the map changes during a walk', () => {
    fc.assert(
      fc.property(fc.array(anyOperation, { maxLength: 30, size: 'max' }), (operations) => {
        const map = new OrderedMap<Item>(MEASURE, 0)
        const model = new Model()
        for (const key of runKeys(0, 3000)) apply({ type: 'set', key }, map, model, 0)
        const stays = new Set(model.entries().map(([key]) => key))
        const waiting = [...operations]
        const met: Key[] = []
        for (const { keys, values } of runsOf(map)) {
          values.forEach((_, i) => met.push(keys.at(i)))
          const operation = waiting.shift()
          if (operation === undefined || operation.type === 'walk') continue
          apply(operation, map, model, 1)
          for (const key of stays) if (!model.items.has(key)) stays.delete(key)
        }
        expect(met).toEqual([...new Set(met)].sort())
        const known = new Set(met)
        expect([...stays].filter((key) => !known.has(key))).toEqual([])
      }),
      { numRuns: 10 * TEST_FACTOR },
    )
  })

  it('counts live values at a stamp, checking only subtrees modified since', () => {
    fc.assert(
      fc.property(
        fc.array(anyOperation, { maxLength: 30, size: 'max' }),
        fc.nat(30),
        anyBound,
        anyBound,
        (operations, stamp, start, end) => {
          const map = new OrderedMap<Item>(MEASURE, 0)
          const model = new Model()
          operations.forEach((operation, i) => apply(operation, map, model, i))
          // Live at a stamp here: live, and not modified after it.
          const liveAt = (item: Item, at: number): boolean => item.live && item.stamp <= at
          const expected = model.entries(start, end).filter(([, item]) => liveAt(item, stamp))
          const isEmpty = start !== undefined && end !== undefined && end <= start
          if (isEmpty) return
          expect(map.countLive(start, end, stamp, liveAt)).toBe(expected.length)
          const ranks = Array.from({ length: expected.length + 1 }, (_, i) => i + 1)
          expect(ranks.map((rank) => map.nthLast(start, end, stamp, rank, liveAt))).toEqual([
            ...expected.map(([key]) => key).toReversed(),
            undefined,
          ])
        },
      ),
      { numRuns: 20 * TEST_FACTOR },
    )
  })

  it('skips only subtrees that have no live values and are unchanged since a stamp', () => {
    fc.assert(
      fc.property(
        fc.array(anyOperation, { maxLength: 30, size: 'max' }),
        fc.nat(30),
        (operations, stamp) => {
          const map = new OrderedMap<Item>(MEASURE, 0)
          const model = new Model()
          operations.forEach((operation, i) => apply(operation, map, model, i))
          const seen = new Set(entriesOf(map, undefined, undefined, stamp).map(([key]) => key))
          for (const [key, item] of model.items) {
            if (item.live || item.stamp > stamp) ok(seen.has(key), key)
          }
        },
      ),
      { numRuns: 10 * TEST_FACTOR },
    )
    const map = new OrderedMap<Item>(MEASURE)
    for (const key of runKeys(0, 1000)) map.set(key, { live: false, stamp: 5 })
    expect(entriesOf(map, undefined, undefined, 5)).toEqual([])
    expect(entriesOf(map, undefined, undefined, 4)).toHaveLength(1000)
  })

  it('stays valid while it is emptied from either end and from the middle', () => {
    for (const order of ['up', 'down', 'middle'] as const) {
      const map = new OrderedMap<Item>(MEASURE)
      const keys = runKeys(0, 6000)
      for (const key of keys) map.set(key, { live: true, stamp: 1 })
      const sorted = order === 'up' ? keys : order === 'down' ? keys.toReversed() : shuffled(keys)
      sorted.forEach((key, i) => {
        ok(map.delete(key), key)
        if (i % 997 === 0) map.verify()
      })
      expect(map.size).toBe(0)
      map.verify()
      map.set('a' as Key, { live: true, stamp: 2 })
      expect(entriesOf(map)).toHaveLength(1)
    }
  })

  it('stays valid while runs of keys are deleted from and added to a deep tree', () => {
    const map = new OrderedMap<Item>(MEASURE)
    for (const key of runKeys(0, 30_000)) map.set(key, { live: true, stamp: 0 })
    let state = 1
    const below = (bound: number): number => {
      state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff
      return (state >>> 8) % bound
    }
    let size = 30_000
    for (let stamp = 1; stamp <= 60; stamp++) {
      for (const key of runKeys(below(30_000), below(5000))) if (map.delete(key)) size--
      map.verify()
      for (const key of runKeys(below(30_000), below(1500))) {
        if (map.get(key) === undefined) size++
        map.set(key, { live: stamp % 2 === 0, stamp })
        strictEqual(map.get(key)?.stamp, stamp)
      }
      map.verify()
      expect(map.size).toBe(size)
    }
  })

  it('stops a walk when the visitor returns false', () => {
    const map = new OrderedMap<Item>(MEASURE)
    for (const key of runKeys(0, 500)) map.set(key, { live: true, stamp: 1 })
    const seen: Key[] = []
    map.ascend(undefined, undefined, (key) => seen.push(key) < 200)
    expect(seen).toEqual(runKeys(0, 200))
  })
})

/** A fixed permutation. */
function shuffled(keys: readonly Key[]): Key[] {
  return keys.map((_, i) => keys[(i * 2477) % keys.length]!)
}

it('a large map stays packed when scattered keys are deleted', () => {
  const map = new OrderedMap<Item>(MEASURE, 100)
  const keyAt = (n: number): Key => String(10_000 + n).padStart(100, 'k') as Key
  for (let n = 0; n < 5000; n++) map.set(keyAt(n), { live: true, stamp: 1 })
  expect(map.packIfLarge()).toBe(true)
  for (let n = 0; n < 5000; n += 50) map.delete(keyAt(n))
  map.verify()
  expect(map.heapBytesWith(0) / map.size).toBeLessThan(30)
})
