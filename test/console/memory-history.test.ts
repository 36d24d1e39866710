import { expect, test } from 'vitest'
import type { MemoryResponse } from '../../src/console/api-types.ts'
import { withSample } from '../../src/console/page/cluster/memory-history.ts'

test.each([
  ['keeps five minutes', [0, 299_000, 301_000], [299_000, 301_000]],
  ['marks a pause with an empty sample', [0, 2000, 60_000], [0, 2000, 2001, 60_000]],
  ['stays in order if the clock goes back', [0, 4000, 2000, 2000], [0, 2000]],
])('the history of memory %s', (_claim, times, kept) => {
  const history = times
    .map((time) => ({ time, members: {} }))
    .reduce<MemoryResponse[]>(withSample, [])
  expect(history.map(({ time }) => time)).toEqual(kept)
})
