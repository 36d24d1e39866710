import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { MUTANTS } from './catalogue.ts'
import { patchesOf, type Mutant } from './mutant.ts'
import { LIST_BEGIN, LIST_END, listedSeed, withLines } from './page-list.ts'
import { applyPatch } from './patch.ts'

const source = (file: string): string =>
  readFileSync(new URL(`../../../src/${file}`, import.meta.url), 'utf8')

test.each(MUTANTS)('the patch of $name still matches the sources', (mutant) => {
  for (const patch of patchesOf(mutant)) {
    const text = source(patch.file)
    expect(applyPatch(text, patch)).not.toBe(text)
  }
})

test('no two mutants have the same name', () => {
  const names = MUTANTS.map(({ name }) => name)
  expect(new Set(names).size).toBe(names.length)
})

test('the list updates the lines of tried mutants, keeps the others, and drops removed mutants', () => {
  const mutant = (name: string): Mutant => ({
    name,
    bug: 'a bug (source)',
    file: 'x.ts',
    was: 'a',
    is: 'b',
  })
  const page = `x\n${LIST_BEGIN}\n- \`old\`: as it was\n- \`gone\`: b\n${LIST_END}\ny`
  const caught = {
    type: 'caught',
    schedules: 3,
    seed: 9,
    profile: 'churn',
    by: 'watch: x',
  } as const
  const lines = withLines(
    page,
    [mutant('new'), mutant('old')],
    new Map([['new', { ...caught, sentence: '' }]]),
  )
  expect(lines).toContain(
    '- `new`: a bug. Caught by _watch: x_, seed 9 (churn).\n- `old`: as it was',
  )
  expect(lines).not.toContain('gone')
  expect(listedSeed(lines, 'new')).toBe(9)
  expect(listedSeed(lines, 'old')).toBeUndefined()
})
