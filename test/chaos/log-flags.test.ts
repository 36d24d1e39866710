import { expect, it } from 'vitest'
import { logFlags } from './log-flags.ts'

it('every other seed runs the default retention', () => {
  expect([1, 2].map((seed) => logFlags(seed, [{ interval: 200, kept: 50 }]).join(' '))).toEqual([
    '--snapshot-count 200 --snapshot-catchup-entries 50',
    '--snapshot-count 200',
  ])
})
