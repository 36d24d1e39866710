/** What holds for every page: its links lead somewhere, and it can be read in a terminal. */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, normalize } from 'node:path'
import { describe, expect, test } from 'vitest'
import { codeWords, pageNames, readPage, ROOT } from './pages.ts'

const COLUMNS = 100
/** It grows with every release, and names what was there. */
const CHANGELOG = 'CHANGELOG.md'
/** One reference table with five columns of prose, for a browser. */
const LIMITS = 'docs/limits.md'
/** A path from the root of the project, as `src/raft` or `test/docs/pages.ts`. */
const PATH =
  /(?<![\w./~-])(?:src|test|docs|scripts|bench|proto|examples|deploy)\/[\w./-]*\w(?![\w*<{$…])/g

/** A source by the end of its path, as `raft-node.ts` where the text is about its folder. */
const SOURCE = /^\w[\w./-]*\.(?:ts|tsx|mjs)$/

const SOURCES = ['src', 'test', 'scripts', 'bench', 'examples'].flatMap((folder) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map(
    (name) => `/${folder}/${name}`,
  ),
)

const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}

/** As GitHub makes them. */
function anchorsOf(page: string): readonly string[] {
  const headings = [...readPage(page).matchAll(/^#+ (.+)$/gm)].map(([, title]) => title ?? '')
  return headings.map((title) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
}

/** Relative links that lead to no file, or to no heading of it. */
function brokenLinks(page: string): readonly string[] {
  const links = [...readPage(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link]) => link ?? '')
  return links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false
    const [file = '', anchor] = link.split('#')
    const target = file === '' ? page : normalize(join(dirname(page), file))
    if (!existsSync(join(ROOT, target))) return true
    return anchor !== undefined && !anchorsOf(target).includes(anchor)
  })
}

describe.each(pageNames())('%s', (page) => {
  test('links to what exists', () => {
    expect(brokenLinks(page), `correct these links of ${page}`).toEqual([])
  })

  test.skipIf(page === CHANGELOG)('names files, folders and scripts that exist', () => {
    const paths = [...readPage(page).matchAll(PATH)].map(([path]) => path)
    const commands = [...readPage(page).matchAll(/npm run ([\w:]+)/g)].map(([, name]) => name ?? '')
    const sources = codeWords(readPage(page)).filter((word) => SOURCE.test(word))
    const missing = [
      ...sources.filter((name) => !SOURCES.some((path) => path.endsWith(`/${name}`))),
      ...paths.filter((path) => !existsSync(join(ROOT, path))),
      ...commands.filter((name) => !Object.hasOwn(scripts, name)).map((name) => `npm run ${name}`),
    ]
    expect(missing, `correct what ${page} calls by these names: there is no such thing`).toEqual([])
  })

  test.skipIf(page === LIMITS)(`has no table wider than ${COLUMNS} columns`, () => {
    const rows = readPage(page).split('\n')
    const wide = rows.filter((line) => line.startsWith('|') && [...line].length > COLUMNS)
    expect(wide.slice(0, 3), `shorten the rows of ${page}, or make the table a list`).toEqual([])
  })
})
