import { expect, test } from 'vitest'
import { HeapGrowth } from '../../src/main/heap-headroom.ts'

/** Returns the growth in percent after each full GC. Zero leaves it to V8. */
function percents(heapMib: number, gcSeconds: readonly number[]): number[] {
  const growth = new HeapGrowth(96 * 2 ** 20)
  return gcSeconds.map((second) => growth.onFullGc(heapMib * 2 ** 20, second * 1000))
}

test('a small heap may grow by 96 MiB while full GCs are frequent', () => {
  expect(percents(16, [1, 2, 3, 4, 5, 6, 60])).toEqual([0, 0, 0, 0, 600, 600, 0])
})

test("the full GCs of an idle process leave V8's flags alone", () => {
  expect(percents(16, [8, 8.5, 9, 100, 100.5, 101])).toEqual([0, 0, 0, 0, 0, 0])
})

test('V8 sets the limit of a large heap', () => {
  expect(percents(500, [1, 2, 3, 4, 5, 6])).toEqual([0, 0, 0, 0, 0, 0])
})
