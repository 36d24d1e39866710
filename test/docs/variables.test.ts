/** docs/development/testing.md explains every variable that the tests read. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readPage, ROOT } from './pages.ts'

const PAGE = 'docs/development/testing.md'
const VARIABLE = /\bQUORATE_TEST_[A-Z\d_]*[A-Z\d]\b/g

function variablesBelow(folder: string): readonly string[] {
  const names = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
  const files = names.filter((name) => /\.(ts|mjs)$/.test(name))
  return files.flatMap(
    (name) => readFileSync(join(ROOT, folder, name), 'utf8').match(VARIABLE) ?? [],
  )
}

test('the testing page lists every QUORATE_TEST variable', () => {
  const listed: readonly string[] = readPage(PAGE).match(VARIABLE) ?? []
  const used = new Set([...variablesBelow('test'), ...variablesBelow('scripts')])
  const missing = [...used].filter((name) => !listed.includes(name))
  expect(missing, `explain each of these on ${PAGE}, under "Variables"`).toEqual([])
})
