import { expect, test } from 'vitest'
// @ts-expect-error a script, without types
import { planOf } from '../../scripts/checks/plan.mjs'
// @ts-expect-error a script, without types
import * as summaries from '../../scripts/checks/summaries.mjs'

interface PlannedStep {
  readonly id: string
  readonly name: string
  readonly minutes: number
}

const chosen = (isFull: boolean) => planOf([], isFull, () => 1) as PlannedStep[]

test('the short release check plans 150 minutes, and leaves out no check but the year', () => {
  const short = chosen(false)
  expect(short.reduce((sum, { minutes }) => sum + minutes, 0)).toBeLessThanOrEqual(150)
  const left = chosen(true).filter(({ name }) => !short.some((step) => step.name === name))
  expect(left.map(({ name }) => name)).toEqual(['year'])
})

test('no two steps of the release check share a result', () => {
  const ids = chosen(true).map(({ id }) => id)
  expect([...new Set(ids)]).toEqual(ids)
})

const STORM_ROW = '| cold  | quorate | 3 |\n'
const STORMS = `${STORM_ROW}Each member has a cgroup of 512 MiB.\n${STORM_ROW}| fleet | quorate | 9 |\n`
const CUTS =
  '3 nodes: 20 cuts (), 0 chains failed, 9 ms\n3 nodes: 1 of 1 controls without sync seen\n'

test.each([
  ['tests', '      Tests  1 failed | 18 passed (19)', '1 failed, 18 passed'],
  ['proof', 'etcd e2e: ok: 9 passed, 1 excused (logs in x)', '9 passed, 1 excused'],
  ['mutants', '3 of 4 caught, the median after 1 schedules', '3 of 4 caught'],
  [
    'schedules',
    '500 schedules, 0 failed\n600 schedules, 1 failed, 2.0 virtual hours',
    '600 schedules, 1 failed',
  ],
  ['drills', 'drills 60, failed 0, seconds 9', '60 drills, 0 failed'],
  ['fuzz', '2 decoders, 4000 inputs in 1 s\nrequests: 500 calls', '4,000 inputs, 500 requests'],
  ['powerCuts', CUTS + CUTS, '40 cuts, 0 failed, 2 controls caught'],
  ['damagedStores', 'a state, cut: 8 places, {"whole":7,"wrong":1}', '8 files, 1 wrong'],
  [
    'damagedServers',
    '6 servers on a damaged file: 2 served everything, 4 refused, 0 wrong',
    '6 starts, 0 wrong',
  ],
  ['growth', '| 1 | yes |\n| 2 |  NO |', '1 of 2 resources level off'],
  ['features', '- ls: the server is slow\n8 of 9 rows passed\n', '8 of 9 rows passed'],
  ['storms', STORMS, '2 storms'],
])('the summary of %s has the figures of the output, or none', (tool, output, figures) => {
  const summary = Reflect.get(summaries, tool)
  expect(summary(output)).toBe(figures)
  expect(summary('skipped')).toBeUndefined()
})

test.each([STORM_ROW, `${STORMS}- cold, quorate: skipped: no loop device`])(
  'storms have no summary without memory limits, or with a skipped fault (%#)',
  (output) => expect(summaries.storms(output)).toBeUndefined(),
)
