import { expect, test } from 'vitest'
import { GarbagePacer } from '../../src/main/garbage-pacer.ts'

const MIB = 2 ** 20

/** Allocates for ten seconds. `kept` is the share of the garbage that survives a scavenge. */
function run(mibPerSecond: number, { boundMib = 96, heapMib = 16, kept = 0, scavengeMs = 1 } = {}) {
  const pacer = new GarbagePacer(boundMib * MIB)
  pacer.scavengeMs = scavengeMs
  const seen = { scavenge: 0, full: 0, peakMib: 0 }
  let [young, old] = [0, 0]
  for (let ms = 0; ms < 10_000; ms += 4) {
    young += mibPerSecond / 250
    seen.peakMib = Math.max(seen.peakMib, young + old)
    const collection = pacer.onLook((heapMib + old + young) * MIB, heapMib * MIB, ms)
    if (collection === undefined) continue
    seen[collection]++
    ;[young, old] = [0, collection === 'full' ? 0 : old + kept * young]
  }
  return { ...seen, percent: pacer.growingPercent }
}

test('an idle member collects nothing', () => {
  expect(run(0)).toEqual({ scavenge: 0, full: 0, peakMib: 0, percent: 0 })
})

test('a light load leaves little garbage, however large the budget is', () => {
  expect(run(5).peakMib).toBeLessThan(4)
  expect(run(5, { kept: 1 }).peakMib).toBeLessThan(16)
})

test('a heavy load gets at most five scavenges a second, and no full GC without survivors', () => {
  expect(run(100).scavenge).toBeLessThanOrEqual(50)
  expect(run(100).full).toBe(0)
})

test('slow scavenges take at most 1% of the time, unless the bound forces them', () => {
  expect(run(20, { scavengeMs: 10 }).scavenge).toBeLessThanOrEqual(10)
  expect(run(20, { scavengeMs: 10, boundMib: 8 }).peakMib).toBeLessThan(8)
})

test('only a heavy load lets a small heap grow by the bound', () => {
  expect([run(100).percent, run(5).percent]).toEqual([600, 0])
})

test('a small bound holds under a heavy load', () => {
  expect(run(100, { boundMib: 8, kept: 1 }).peakMib).toBeLessThan(16)
})

test('a larger heap is collected only at the bound', () => {
  expect(run(4, { heapMib: 100 }).scavenge).toBe(0)
  expect(run(6, { heapMib: 100 }).scavenge).toBe(1)
})

test('a large heap gets no forced collection, and V8 gets its bound instead', () => {
  const load = { heapMib: 1000, kept: 1 }
  expect(run(100, load)).toMatchObject({ scavenge: 0, full: 0, percent: 37 })
  expect(run(100, { ...load, boundMib: 8 })).toMatchObject({ scavenge: 0, full: 0, percent: 12 })
})
