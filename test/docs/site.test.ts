/** The parts of the site that need none of its packages. `npm run site` builds the whole. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { expect, test } from 'vitest'
// @ts-expect-error a script, without types
import { brokenLinks } from '../../site/broken-links.mjs'
// @ts-expect-error a script, without types
import { navigationOf } from '../../site/navigation.mjs'
// @ts-expect-error a script, without types
import { unlistedPages } from '../../site/pages.mjs'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { pageNames, readPage } from './pages.ts'

const INDEX = 'docs/README.md'

test('the navigation has every page of the manual', () => {
  const sidebar = JSON.stringify(navigationOf(readPage(INDEX)).sidebar)
  const manual = pageNames().filter((page) => page.startsWith('docs/') && page !== INDEX)
  const missing = manual.filter((page) => !sidebar.includes(`"${posix.join('/', page)}"`))
  expect(missing, `list these pages in ${INDEX}`).toEqual([])
})

test('the navigation follows the headings and lists of the index', () => {
  const index =
    '# Manual\nSee [A](a.md).\n## One\n- [A](a.md): first\n## Two\n### Sub\n- [B](../b/README.md)'
  expect(navigationOf(index)).toMatchObject({
    nav: [
      { text: 'One', link: '/docs/a.md' },
      { text: 'Two', link: '/b/index.md' },
    ],
    sidebar: [
      { text: 'One', items: [{ text: 'A', link: '/docs/a.md' }] },
      { text: 'Two', items: [{ text: 'Sub', items: [{ text: 'B', link: '/b/index.md' }] }] },
    ],
  })
})

test('only the pages that the index lists are published', async () => {
  const root = await temporaryDirectory()
  mkdirSync(join(root, 'docs'))
  for (const page of ['README.md', 'docs/README.md', 'docs/a.md', 'docs/b.md', 'notes (1).md'])
    writeFileSync(join(root, page), '')
  const unlisted = unlistedPages(root, '## One\n- [A](a.md)').toSorted()
  expect(unlisted).toEqual(['docs/b.md', 'notes??1?.md'])
})

async function brokenLinksOf(html: string): Promise<string[]> {
  const folder = await temporaryDirectory()
  mkdirSync(join(folder, 'docs'))
  writeFileSync(join(folder, 'index.html'), '<h2 id="home">')
  writeFileSync(join(folder, 'docs', 'page.html'), `<h2 id="here">${html}`)
  return brokenLinks(folder, '/manual/')
}

test.each(['#here', '../#home', '/manual/docs/page.html#here', 'https://example.com/gone#gone'])(
  'the check of links accepts %s',
  async (link) => expect(await brokenLinksOf(`<a class="x" href="${link}">`)).toEqual([]),
)

test.each(['#home', '../#here', 'gone.html', '/docs/page.html', '../docs'])(
  'the check of links reports %s',
  async (link) => {
    const broken = await brokenLinksOf(`<a class="x" href="${link}">`)
    expect(broken).toEqual([`/manual/docs/page.html: ${link}`])
  },
)

test('the check of links reports a missing image', async () => {
  expect(await brokenLinksOf('<img src="gone.png">')).toEqual(['/manual/docs/page.html: gone.png'])
})
