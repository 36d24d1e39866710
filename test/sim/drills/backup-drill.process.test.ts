import { expect, test } from 'vitest'
import { runBackupDrill } from './backup-drill.ts'

test.for([
  ['a continuous backup', 1],
  ['plain backups', 4],
] as const)('the laws hold for %s through months of disasters', async ([, seed]) => {
  const { problem, counts } = await runBackupDrill(seed)
  expect(problem, `npm run sim -- drills --seed ${seed}`).toBeUndefined()
  expect(counts['refusals']).toBeGreaterThan(0)
  expect(counts['restores']).toBeGreaterThan(50)
})
