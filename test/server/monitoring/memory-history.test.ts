import { expect, test } from 'vitest'
import { MemoryHistory } from '../../../src/server/monitoring/memory-history.ts'

test('keeps five minutes, and does not count growth as part of the program', () => {
  let seconds = 0
  const parts = { limitBytes: 9000, keyBytes: 10, clientBytes: 20, cacheBytes: 30 }
  const history = new MemoryHistory(() => ({ ...parts, processBytes: 1060 + seconds }), {
    nowMs: () => 1000 * seconds,
  })
  for (; seconds < 600; seconds++) history.tick()
  const { past } = history
  expect(past).toHaveLength(61)
  expect(past[0]).toMatchObject({ ageMs: 305_000, processBytes: 1355, programBytes: 1000 })
  expect(past.at(-1)).toMatchObject({ ageMs: 5000, processBytes: 1655, programBytes: 1000 })
})
