import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { patchesOf } from '../../mutants/mutant.ts'
import { applyPatch } from '../../mutants/patch.ts'
import { RECOVERY_MUTANTS } from './recovery-mutants.ts'

test.each(RECOVERY_MUTANTS)('the patches of $name still match the sources', (mutant) => {
  for (const patch of patchesOf(mutant)) {
    const text = readFileSync(new URL(`../../../../src/${patch.file}`, import.meta.url), 'utf8')
    expect(applyPatch(text, patch)).not.toBe(text)
  }
})
