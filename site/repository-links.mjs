/**
 * Makes links that were written for GitHub work on the site. A linked file that is not a page, such
 * as LICENSE or an example, is published as text, so the site needs no repository's address.
 */

import { cpSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { pathOnSite } from './navigation.mjs'

const linkedFiles = new Set()

/** A plugin for markdown-it. */
export function repositoryLinks({ renderer: { rules } }) {
  const render = rules.link_open
  rules.link_open = (tokens, at, options, page, renderer) => {
    tokens[at].attrSet('href', linkOnSite(tokens[at].attrGet('href'), page.realPath ?? page.path))
    return render(tokens, at, options, page, renderer)
  }
}

function linkOnSite(link, page) {
  if (/^([a-z]+:|#)/.test(link)) return link
  const [path] = link.split('#')
  if (path.endsWith('.md')) return pathOnSite(link)
  const file = join(dirname(page), path)
  // Any other target stays as it is, and the check for broken links reports it.
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return link
  linkedFiles.add(file)
  return `${path}.txt`
}

export function copyLinkedFiles(root, output) {
  for (const file of linkedFiles) cpSync(file, join(output, `${relative(root, file)}.txt`))
}
