import { expect, test } from 'vitest'
import { runRecoveryDrill } from './recovery-drill.ts'

const SEED = 23

test('the laws of repositories and restores hold in a drill, which repeats exactly', async () => {
  const { problem, counts, traceHash } = await runRecoveryDrill(SEED)
  expect(problem, `npm run sim -- drills --recovery --seed ${SEED}`).toBeUndefined()
  expect(counts['restores']).toBeGreaterThan(1)
  expect(counts['probes']).toBeGreaterThan(3)
  expect(counts['stamped files']).toBeGreaterThan(10)
  expect(counts['instants']).toBeGreaterThan(20)
  expect((await runRecoveryDrill(SEED)).traceHash).toBe(traceHash)
})
