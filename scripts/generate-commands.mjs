/**
 * Writes docs/command-reference.md from the tables in src/cli, as part of
 * `npm run generate`. The page is checked in, and a test fails when it is stale.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { EXAMPLES } from './command-examples.mjs'
import { importSource, withCodeSpans } from './reference-pages.mjs'

const ROOT = fileURLToPath(new URL('..', import.meta.url))

const INTRODUCTION = `# Command reference

<!-- \`npm run generate\` writes this page from the tables in src/cli and scripts/command-examples.mjs. -->

This page lists every command, with an example and the same text as its \`--help\`. An argument in
\`<angle brackets>\` is required, and one in \`[square brackets]\` is optional. Commands talk to
\`127.0.0.1:2379\`, unless you choose other servers with the [shared flags](#shared-flags).

[Commands](commands.md) explains how to use them in scripts, and
[Server configuration](configuration.md) has the server's flags.`

/** `tables` holds the exports of command-table.ts, outline.ts and global-flags.ts in src/cli. */
export function commandReference(tables, examples = EXAMPLES) {
  const { SECTIONS, outlinesOf, CONNECTION_FLAGS, HEX_FLAG, writeOutFlag, variableOf } = tables
  const sections = Object.entries(SECTIONS).flatMap(([title, table]) => {
    const outlines = outlinesOf(table)
    const commands = outlines.flatMap((outline) => commandsIn(outline))
    return [
      `## ${title}`,
      outlines.map(overviewLine).join('\n'),
      ...commands.flatMap((command) => paragraphsOf(command, examples)),
    ]
  })
  const shared = [...CONNECTION_FLAGS, writeOutFlag(), HEX_FLAG].map((flag) =>
    itemOf({ ...flag, variable: variableOf(flag) }),
  )
  return `${[INTRODUCTION, ...sections, '## Shared flags', shared.join('\n')].join('\n\n')}\n`
}

/** Replaces a group by its subcommands, under their full names. */
function commandsIn(outline, parent = 'quorate') {
  const name = `${parent} ${outline.name}`
  const { subcommands } = outline
  if (subcommands.length === 0) return [{ ...outline, name }]
  return subcommands.flatMap((subcommand) => commandsIn(subcommand, name))
}

function overviewLine(outline) {
  const anchor = commandsIn(outline)[0].name.replaceAll(' ', '-')
  return `- [\`${outline.name}\`](#${anchor}): ${withCodeSpans(outline.summary)}`
}

function paragraphsOf({ name, summary, details, args, flags }, examples) {
  const own = examples.filter((example) => `${example} `.startsWith(`${name} `))
  if (own.length === 0) throw new Error(`add an example of ${name} to scripts/command-examples.mjs`)
  const usage = [name, ...args.map(({ syntax }) => syntax)].join(' ')
  const items = [...args.filter(({ help }) => help !== ''), ...flags].map(itemOf)
  return [
    `### ${name}`,
    `${withCodeSpans(summary)}.`,
    fenced('sh', own.join('\n')),
    ...(details === undefined ? [] : detailsOf(details)),
    ...(items.length === 0
      ? []
      : [`Usage: \`${usage}${flags.length > 0 ? ' [flags]' : ''}\``, items.join('\n')]),
  ]
}

/** Keeps a run of indented lines as it is, like `--help`. */
function detailsOf(details) {
  return details
    .split(/((?:^ .*\n*)+)/m)
    .filter((part) => part.trim() !== '')
    .map((part) =>
      part.startsWith(' ')
        ? fenced('text', part.replaceAll(/^ {2}/gm, '').trimEnd())
        : withCodeSpans(part.trim()),
    )
}

function itemOf(flag) {
  const { syntax, help, choices, variable, isRequired, shownDefault = flag.default } = flag
  const facts = [
    isRequired === true && 'required',
    choices !== undefined && `one of: ${choices.map((choice) => `\`${choice}\``).join(', ')}`,
    shownDefault !== undefined && `default: \`${shownDefault}\``,
    variable !== undefined && `variable: \`${variable}\``,
  ].filter((fact) => fact !== false)
  return `- \`${syntax}\`: ${withCodeSpans(help)}${facts.length > 0 ? ` (${facts.join('; ')})` : ''}`
}

function fenced(language, text) {
  return `\`\`\`${language}\n${text}\n\`\`\``
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = ['command-table.ts', 'syntax/outline.ts', 'syntax/global-flags.ts']
  const modules = await Promise.all(files.map((file) => importSource(`src/cli/${file}`)))
  const page = join(ROOT, 'docs', 'command-reference.md')
  writeFileSync(page, commandReference(Object.assign({}, ...modules)))
}
