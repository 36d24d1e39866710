/**
 * Writes the flag reference of docs/configuration.md from src/config/flags, as part of
 * `npm run generate`. The page is checked in, and a test fails when it is stale.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const PAGE = join(ROOT, 'docs', 'configuration.md')
const MARKER = '<!-- `npm run generate` writes the rest of this page from src/config/flags. -->'

/** A flag, or a word with a character that Markdown may interpret, without trailing punctuation. */
const CODE = /(?<=^| )(?:--\S*?|\S*?[*_/=]\S*?)(?=[,;]?(?: |$))/g

/** Returns `page` with a new reference after its marker. */
export function withFlagReference(page, groups) {
  const at = page.indexOf(MARKER)
  if (at === -1) throw new Error(`the page lacks its marker: ${MARKER}`)
  const sections = Object.entries(groups).map(
    ([title, flags]) => `### ${title}\n\n${Object.entries(flags).map(lineOf).join('')}`,
  )
  return `${page.slice(0, at)}${MARKER}\n\n${sections.join('\n')}`
}

function lineOf([name, flag]) {
  const isSwitch = flag.placeholder === 'true|false'
  const usage = isSwitch ? `--${name}` : `--${name} <${flag.placeholder}>`
  const shown = flag.shownDefault ?? flag.default
  const suffix = ['', 'none', 'false'].includes(shown) ? '' : ` (default: \`${shown}\`)`
  return `- \`${usage}\`: ${flag.description.replace(CODE, '`$&`')}${suffix}\n`
}

/** Bundles the tables in memory, because Node 20 cannot import TypeScript. */
async function loadFlagGroups() {
  const { build } = await import('rolldown')
  const input = join(ROOT, 'src', 'config', 'flags.ts')
  const { output } = await build({ input, platform: 'node', write: false })
  const { FLAG_GROUPS } = await import(`data:text/javascript,${encodeURIComponent(output[0].code)}`)
  return FLAG_GROUPS
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(PAGE, withFlagReference(readFileSync(PAGE, 'utf8'), await loadFlagGroups()))
}
