/** docs/configuration.md has one line for each flag, as the table of flags has it. */

import { expect, test } from 'vitest'
import { environmentNameOf, FLAG_GROUPS, flagNames } from '../../src/config/flags.ts'
import type { Flag } from '../../src/config/flags/flag.ts'
import { sectionOf } from './pages.ts'

const PAGE = 'docs/configuration.md'

const ROWS = Object.entries(FLAG_GROUPS).flatMap(([group, flags]) =>
  Object.entries(flags).map(([name, flag]) => ({ group, name, flag })),
)

function beginningOf(name: string, flag: Flag<unknown>): string {
  const value = flag.shownDefault ?? flag.default
  const shown = value === '' ? 'empty' : `\`${value}\``
  return `- \`--${name}\` (\`${environmentNameOf(name)}\`, default ${shown}): `
}

function lines(title: string): readonly string[] {
  return sectionOf(PAGE, title).split('\n')
}

test.each(ROWS)('--$name has its line, with variable and default', ({ group, name, flag }) => {
  const beginning = beginningOf(name, flag)
  const isThere = lines(group).some((line) => line.startsWith(beginning))
  expect(isThere, `add to ${PAGE}, below "${group}":\n${beginning}${flag.description}\n`).toBe(true)
})

test('no line is about a flag that does not exist', () => {
  const listed = lines('Flags').flatMap((line) => /^- `--([a-z-]+)`/.exec(line)?.[1] ?? [])
  const known: readonly string[] = flagNames()
  const unknown = listed.filter((name) => !known.includes(name))
  expect(unknown, `take these out of ${PAGE}: there are no such flags`).toEqual([])
})
