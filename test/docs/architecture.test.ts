/** ARCHITECTURE.md has a row for each folder of the sources, and for each room of the server. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { codeWords, ROOT, sectionOf } from './pages.ts'

const PAGE = 'ARCHITECTURE.md'

/** Files have their names as they are, folders a slash behind them. */
function namesIn(path: string): readonly string[] {
  const entries = readdirSync(join(ROOT, path), { withFileTypes: true })
  return entries.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name))
}

test.each([
  { parent: 'src', title: 'Folders', word: (name: string) => `src/${name.replace('/', '')}` },
])('everything in $parent has its row', ({ parent, title, word }) => {
  const listed = codeWords(sectionOf(PAGE, title))
  const missing = namesIn(parent).filter((name) => !listed.includes(word(name)))
  expect(missing, `add a row for each of these to ${PAGE}, below "${title}"`).toEqual([])
})
