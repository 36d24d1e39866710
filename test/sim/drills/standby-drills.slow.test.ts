import { expect, test } from 'vitest'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { runStandbyDrill } from './standby-drill.ts'

const SEEDS = 10 * TEST_FACTOR

const seen = new Set<string>()

test.each(Array.from({ length: SEEDS }, (_, i) => i + 1))(
  'drill %i breaks no law',
  async (seed) => {
    const { violation, days, counts, timeline } = await runStandbyDrill(seed)
    expect(violation, timeline.slice(-30).join('\n')).toBeUndefined()
    expect(days).toBeGreaterThan(60)
    for (const event of counts.keys()) seen.add(event)
  },
)

test('the drills reach every outcome', () => {
  const outcomes = [
    ...['healthy', 'unhealthy', 'lock taken', 'command killed', 'broken standby set up again'],
    ...['a member', 'a balancer', 'only a balancer'].map(
      (route) => `promoted behind a fence, through ${route}`,
    ),
    ...['promotion aborted', 'promoted by force'],
    '--force refused for a returning region',
  ]
  expect(outcomes.filter((event) => !seen.has(event))).toEqual([])
})

test('a drill repeats exactly', async () => {
  expect((await runStandbyDrill(1)).timeline).toEqual((await runStandbyDrill(1)).timeline)
})
