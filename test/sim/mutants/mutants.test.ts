import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { MUTANTS } from './catalogue.ts'
import { patchesOf } from './mutant.ts'
import { applyPatch } from './patch.ts'

const source = (file: string): string =>
  readFileSync(new URL(`../../../src/${file}`, import.meta.url), 'utf8')

test.each(MUTANTS)('the patch of $name still matches the sources', (mutant) => {
  for (const patch of patchesOf(mutant)) {
    const text = source(patch.file)
    expect(applyPatch(text, patch)).not.toBe(text)
  }
})

test.each(MUTANTS.filter((mutant) => mutant.test))('the test of $name still exists', (mutant) => {
  const { file, name } = mutant.test!
  expect(readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8')).toContain(name)
})

test('no two mutants have the same name', () => {
  const names = MUTANTS.map(({ name }) => name)
  expect(new Set(names).size).toBe(names.length)
})

test('seeds.json names only mutants that exist', () => {
  const seeds = JSON.parse(readFileSync(new URL('seeds.json', import.meta.url), 'utf8')) as object
  const names = MUTANTS.map(({ name }) => name)
  expect(Object.keys(seeds).filter((name) => !names.includes(name))).toEqual([])
})
