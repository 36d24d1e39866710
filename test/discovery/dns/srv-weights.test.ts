import fc from 'fast-check'
import { expect, test } from 'vitest'
import { srvWeights } from '../../../src/discovery/dns/srv-weights.ts'

function converted(weights: readonly number[]): number[] {
  const entries = weights.map((weight) => ({ weight, priority: 10, kind: 'A', host: 'h' }) as const)
  return entries.map(srvWeights(entries))
}

const inHaproxy = (weight: number): number => Math.ceil(weight / 256)

test.each([
  { given: [7, 7, 7], expected: [33, 33, 33] },
  { given: [0, 100], expected: [50, 50] },
  { given: [95, 5], expected: [24_320, 1280] },
  { given: [0, 5], expected: [25_600, 1280] },
  { given: [1000, 10], expected: [25_600, 256] },
  { given: [1000, 1], expected: [65_280, 66] },
  { given: [1e15, 1], expected: [65_280, 1] },
])('the weights $given become $expected', ({ given, expected }) => {
  expect(converted(given)).toEqual(expected)
})

test('HAProxy sees each weight to within one part in 255 of the largest, and none as 0', () => {
  const weight = fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1 }))
  fc.assert(
    fc.property(fc.array(weight, { minLength: 1 }), (given) => {
      const seen = converted(given).map(inHaproxy)
      const [largest, largestSeen] = [Math.max(...given), Math.max(...seen)]
      expect(largestSeen).toBeLessThanOrEqual(255)
      for (const [i, one] of seen.entries()) {
        expect(one).toBeGreaterThan(0)
        expect(Math.abs(one / largestSeen - given[i]! / largest)).toBeLessThanOrEqual(1 / 255)
      }
    }),
  )
})
