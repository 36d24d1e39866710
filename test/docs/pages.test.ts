/** Checks every page: its links and paths exist, and its tables fit in a terminal. */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { expect, test } from 'vitest'
import { codeWords, headingAt, pageNames, readPage, ROOT } from './pages.ts'

const COLUMNS = 100
/** The changelog may name files that no longer exist. */
const CHANGELOG = 'CHANGELOG.md'
/** These pages have wide reference tables, meant for a browser. */
const WIDE_PAGES = ['docs/limits.md', 'docs/internals/bounds.md']
/** A path from the project root, such as `src/raft` or `test/docs/pages.ts`. */
const PATH =
  /(?<![\w./~-])(?:src|test|docs|scripts|bench|proto|examples|deploy)\/[\w./-]*\w(?![\w*<{$…])/g

/** A source file named by the end of its path, such as `raft-node.ts`. */
const SOURCE = /^\w[\w./-]*\.(?:ts|tsx|mjs)$/

const SOURCES = ['src', 'test', 'scripts', 'bench', 'examples'].flatMap((folder) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map(
    (name) => `/${folder}/${name}`,
  ),
)

const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}

/** Returns the relative links whose file or heading does not exist. */
function brokenLinks(page: string): readonly string[] {
  const links = [...readPage(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link]) => link ?? '')
  return links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false
    const [file = '', anchor] = link.split('#')
    const target = file === '' ? page : normalize(join(dirname(page), file))
    if (!existsSync(join(ROOT, target))) return true
    return anchor !== undefined && headingAt(target, anchor) === undefined
  })
}

const pagesExcept = (...names: string[]) => pageNames().filter((page) => !names.includes(page))

test.each(pageNames())('%s links only to files and headings that exist', (page) => {
  expect(brokenLinks(page), `fix these links in ${page}`).toEqual([])
})

test.each(pagesExcept(CHANGELOG))('%s names only paths and scripts that exist', (page) => {
  const paths = [...readPage(page).matchAll(PATH)].map(([path]) => path)
  const commands = [...readPage(page).matchAll(/npm run ([\w:]+)/g)].map(([, name]) => name ?? '')
  const sources = codeWords(readPage(page)).filter((word) => SOURCE.test(word))
  const missing = [
    ...sources.filter((name) => !SOURCES.some((path) => path.endsWith(`/${name}`))),
    ...paths.filter((path) => !existsSync(join(ROOT, path))),
    ...commands.filter((name) => !Object.hasOwn(scripts, name)).map((name) => `npm run ${name}`),
  ]
  expect(missing, `fix these names in ${page}: they do not exist`).toEqual([])
})

test.each(pagesExcept(...WIDE_PAGES))(`%s has no table wider than ${COLUMNS} columns`, (page) => {
  const rows = readPage(page).split('\n')
  const wide = rows.filter((line) => line.startsWith('|') && [...line].length > COLUMNS)
  expect(wide.slice(0, 3), `shorten the rows of ${page}, or make the table a list`).toEqual([])
})
