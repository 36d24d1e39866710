/** Chooses the site's pages. A clone may hold other Markdown files, such as private notes. */

import { readdirSync } from 'node:fs'
import { join, posix } from 'node:path'
import { navigationOf, pathOnSite } from './navigation.mjs'

/** Returns a pattern for each Markdown file that is neither an index nor listed in the manual's. */
export function unlistedPages(root, index) {
  const sidebar = JSON.stringify(navigationOf(index).sidebar)
  const isListed = (page) =>
    ['README.md', 'docs/README.md'].includes(page) ||
    sidebar.includes(JSON.stringify(posix.join('/', pathOnSite(page))))
  return markdownFiles(root, '')
    .filter((page) => !isListed(page))
    .map((page) => page.replace(/[^\w/.-]/gu, '?'))
}

function markdownFiles(root, folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name)
    if (!entry.isDirectory()) return path.endsWith('.md') ? [path] : []
    return /^(node_modules$|\.)/.test(entry.name) ? [] : markdownFiles(root, path)
  })
}
