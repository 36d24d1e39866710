/** Derives the site's navigation from docs/README.md, the index that readers see on GitHub. */

import { posix } from 'node:path'

/** GitHub shows a folder's README.md, and a web server shows its index. */
export function pathOnSite(path) {
  return path.replace(/(?<=^|\/)README\.md(?=#|$)/, 'index.md')
}

/**
 * Returns the top bar and the sidebar. Each second-level heading is a section, each third-level
 * heading is a group within it, and each list item that starts with a link is a page.
 */
export function navigationOf(index) {
  const sidebar = []
  let group
  for (const line of index.split('\n')) {
    const [, level, title] = /^(###?) (.+)/.exec(line) ?? []
    const [, text, target] = /^- \[(.+?)\]\((.+?)\)/.exec(line) ?? []
    if (title !== undefined) {
      const isSection = level === '##'
      group = { text: title, items: [], ...(isSection ? {} : { collapsed: true }) }
      const siblings = isSection ? sidebar : sidebar.at(-1).items
      siblings.push(group)
    }
    if (target !== undefined) {
      group.items.push({ text, link: posix.join('/docs', pathOnSite(target)) })
    }
  }
  return { sidebar, nav: sidebar.map(topBarItem) }
}

function topBarItem(section) {
  const links = linksIn(section)
  const paths = links.map((link) => link.replace(/(index)?\.md$/, ''))
  return { text: section.text, link: links[0], activeMatch: `^(${paths.join('|')})$` }
}

function linksIn({ link, items }) {
  return items?.flatMap(linksIn) ?? [link]
}
