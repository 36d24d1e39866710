/** Laws of the compaction by space, on a model of a store in which every piece of work is slow. */

import fc from 'fast-check'
import { expect, test } from 'vitest'
import { LIMIT_BYTES, MARKS, SpaceModel, type Site } from './space-model.ts'

const sites: fc.Arbitrary<Site> = fc.record({
  limit: fc.constantFrom('quota', 'keys', 'folder'),
  sparedTicks: fc.integer({ min: 10, max: 600 }),
  measureTicks: fc.constantFrom(0, 2, 20, 200, 100_000),
  compactTicks: fc.integer({ min: 1, max: 10 }),
  liveShare: fc.integer({ min: 0, max: 85 }).map((percent) => percent / 100),
  oldShare: fc.integer({ min: 0, max: 100 }).map((percent) => percent / 100),
  oldRevisions: fc.constantFrom(1, 100, 5000),
})

/** A phase writes at this share of the highest rate that a site can take. */
const phases = fc.array(
  fc.record({
    ticks: fc.integer({ min: 1, max: 800 }),
    speed: fc.constantFrom(0, 0.001, 0.1, 1),
    revisionsPerTick: fc.constantFrom(1, 20),
  }),
  { minLength: 1, maxLength: 6 },
)

test('no write is refused while the live keys and the spared history fit', async () => {
  const law = fc.asyncProperty(sites, phases, async (site, load) => {
    const model = new SpaceModel(site)
    await model.run(load)
    expect(model.peakBytes).toBeLessThanOrEqual(LIMIT_BYTES)
  })
  await fc.assert(law)
})

test('recent history stays for a reader that is away, until a limit reaches its mark', async () => {
  const law = fc.asyncProperty(sites, phases, async (site, load) => {
    const model = new SpaceModel(site)
    await model.run(load)
    const early = model.steps.filter(({ usedBytes }) => usedBytes < MARKS[site.limit] * LIMIT_BYTES)
    expect(early).toEqual([])
  })
  await fc.assert(law)
})

test('no step drops the history of the spared time', async () => {
  const law = fc.asyncProperty(sites, phases, async (site, load) => {
    const model = new SpaceModel(site)
    await model.run(load)
    expect(model.steps.filter(({ keptTicks }) => keptTicks < site.sparedTicks)).toEqual([])
  })
  await fc.assert(law)
})
