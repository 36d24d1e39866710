/** docs/configuration.md has one line for each flag, which matches the flag table. */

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

test.each(ROWS)(
  'the configuration page lists --$name with its variable and default',
  ({ group, name, flag }) => {
    const beginning = beginningOf(name, flag)
    const isListed = lines(group).some((line) => line.startsWith(beginning))
    expect(isListed, `add to ${PAGE}, under "${group}":\n${beginning}${flag.description}\n`).toBe(
      true,
    )
  },
)

test('the configuration page lists no unknown flag', () => {
  const listed = lines('Flags').flatMap((line) => /^- `--([a-z-]+)`/.exec(line)?.[1] ?? [])
  const known: readonly string[] = flagNames()
  const unknown = listed.filter((name) => !known.includes(name))
  expect(unknown, `remove these from ${PAGE}: there are no such flags`).toEqual([])
})
