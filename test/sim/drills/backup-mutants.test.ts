import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { applyPatch } from '../mutants/patch.ts'
import { BACKUP_MUTANTS } from './backup-mutants.ts'
import { CATCH_UP_MUTANTS } from './catch-up-mutants.ts'

const MUTANTS = [...BACKUP_MUTANTS, ...CATCH_UP_MUTANTS]

test.each(MUTANTS)('the patch of $name still matches the sources', (mutant) => {
  const text = readFileSync(new URL(`../../../src/${mutant.file}`, import.meta.url), 'utf8')
  expect(applyPatch(text, mutant)).not.toBe(text)
})
