import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { codeWords, ROOT, sectionOf } from './pages.ts'

test.each(['src', 'src/server'])('ARCHITECTURE.md has a row for each folder of %s', (parent) => {
  const listed = codeWords(sectionOf('ARCHITECTURE.md', 'Folders'))
  const missing = readdirSync(join(ROOT, parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `${parent}/${name}`)
    .filter((folder) => !listed.includes(folder))
  expect(missing).toEqual([])
})
