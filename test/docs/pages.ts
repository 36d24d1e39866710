/** Helpers that read the project's Markdown pages. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** Returns paths from the project root, such as `docs/tls.md`. */
export function pageNames(): readonly string[] {
  const atRoot = readdirSync(ROOT).filter((name) => name.endsWith('.md'))
  const below = ['docs', 'test', 'bench', 'examples'].flatMap((folder) => pagesBelow(folder))
  return [...atRoot, ...below]
}

function pagesBelow(folder: string): string[] {
  try {
    const names = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    return names
      .filter((name) => name.endsWith('.md') && !/(^|\/)(testdata|node_modules)\//.test(name))
      .map((name) => `${folder}/${name}`)
  } catch {
    return []
  }
}

export function readPage(name: string): string {
  return readFileSync(join(ROOT, name), 'utf8')
}

/** Returns the inline code spans, ignoring fenced code blocks. */
export function codeWords(text: string): readonly string[] {
  const prose = text.replace(/^```.*?^```$/gms, '')
  return [...prose.matchAll(/`([^`\n]+)`/g)].map(([, word]) => word ?? '')
}

/**
 * Returns the text under the heading `title`, up to the next heading of the same or a higher level.
 */
export function sectionOf(page: string, title: string): string {
  const lines = readPage(page).split('\n')
  const at = lines.findIndex((line) => /^#+ /.test(line) && line.replace(/^#+ /, '') === title)
  if (at === -1) throw new Error(`${page} has no heading "${title}"`)
  const level = /^#+/.exec(lines[at] ?? '')?.[0].length ?? 1
  const rest = lines.slice(at + 1)
  const end = rest.findIndex((line) => (/^(#+) /.exec(line)?.[1]?.length ?? Infinity) <= level)
  return rest.slice(0, end === -1 ? undefined : end).join('\n')
}

/** Returns the first code block in `language` under the heading `title`. */
export function blockIn(page: string, title: string, language: string): string {
  const block = sectionOf(page, title).split(`\`\`\`${language}\n`)[1]?.split('```')[0]
  if (block === undefined) throw new Error(`${page} has no ${language} block under "${title}"`)
  return block
}

/** Returns the heading for which GitHub generates `anchor`. */
export function headingAt(page: string, anchor: string): string | undefined {
  return readPage(page)
    .match(/(?<=^#+ ).+$/gm)
    ?.find((title) => anchorOf(title) === anchor)
}

function anchorOf(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')
}
