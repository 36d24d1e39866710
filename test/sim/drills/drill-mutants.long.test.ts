import { expect, test } from 'vitest'
import { BACKUP_MUTANTS } from './backup-mutants.ts'
import { CATCH_UP_MUTANTS } from './catch-up-mutants.ts'
import { drills } from './drill-command.ts'
import { RECOVERY_MUTANTS } from './recovery/recovery-mutants.ts'

test.for([
  ['backup', [], BACKUP_MUTANTS],
  ['catch-up', ['--catch-up'], CATCH_UP_MUTANTS],
  ['recovery', ['--recovery'], RECOVERY_MUTANTS],
] as const)('the %s drills find each known fault', ([, flags, mutants]) => {
  const { status, stdout } = drills(...flags, '--mutants', '--count', '10')
  for (const { name } of mutants) expect(stdout).toContain(`${name}: caught by seed`)
  expect(status).toBe(0)
})
