/** Checks the links of the built site, which include its navigation and its images. */

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, sep } from 'node:path'

const ORIGIN = 'https://site.invalid'
const LINK = /<[a-z][^<>]*? (?:href|src)="([^"]*)"/g

/** Returns `page: link` for each link to a missing file or anchor. `base` is the site's path. */
export function brokenLinks(folder, base) {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(folder, name)).isFile())
    .map((name) => [
      base + name.replaceAll(sep, '/'),
      name.endsWith('.html') ? readFileSync(join(folder, name), 'utf8') : '',
    ])
  const site = new Map(files)
  return files.flatMap(([page, html]) =>
    [...new Set([...html.matchAll(LINK)].map(([, link]) => link))]
      .filter((link) => isBroken(new URL(link, ORIGIN + page), site))
      .map((link) => `${page}: ${link}`),
  )
}

function isBroken({ origin, pathname, hash }, site) {
  if (origin !== ORIGIN) return false
  const html = site.get(decodeURIComponent(pathname).replace(/\/$/, '/index.html'))
  if (html === undefined) return true
  return hash !== '' && !html.includes(` id="${decodeURIComponent(hash.slice(1))}"`)
}
