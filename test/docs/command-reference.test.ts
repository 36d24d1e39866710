/** docs/command-reference.md is generated from the command tables, and its examples are valid. */

import { expect, test } from 'vitest'
// @ts-expect-error a script, without types
import { EXAMPLES } from '../../scripts/command-examples.mjs'
// @ts-expect-error a script, without types
import { commandReference } from '../../scripts/generate-commands.mjs'
import { commandOf } from '../../src/cli/syntax/command-builder.ts'
import * as commandTable from '../../src/cli/command-table.ts'
import { parseFlags } from '../../src/cli/syntax/flag-forms.ts'
import * as outline from '../../src/cli/syntax/outline.ts'
import * as globalFlags from '../../src/cli/syntax/global-flags.ts'
import { readPage } from './pages.ts'

const PAGE = 'docs/command-reference.md'
const TABLES = { ...commandTable, ...outline, ...globalFlags }
const examples = EXAMPLES as readonly string[]

/** Parses a command line as its command does, without running it. */
function parse(line: string): void {
  const words = (line.match(/'[^']*'|"[^"]*"|\S+/g) ?? []).map((word) =>
    word.replace(/^(['"])(.*)\1$/, '$2'),
  )
  for (const [name, entry] of commandTable.allCommands()) {
    if ('subcommands' in entry || !`${line} `.startsWith(`quorate ${name} `)) continue
    const command = commandOf(name, entry).allowExcessArguments(false)
    command.configureOutput({ writeErr: () => undefined })
    parseFlags(command, words.slice(1 + name.split(' ').length))
    return
  }
  throw new Error(`no command fits: ${line}`)
}

test('the command reference is what the generator writes', () => {
  expect(readPage(PAGE), `${PAGE} is stale: run npm run generate`).toBe(commandReference(TABLES))
})

test('the generator refuses a command without an example', () => {
  const others = examples.filter((example) => !example.startsWith('quorate lease grant '))
  expect(() => commandReference(TABLES, others)).toThrow('add an example of quorate lease grant')
})

test.each(examples)('the example parses: %s', (example) => {
  expect(() => parse(example)).not.toThrow()
})

test.each([
  ['quorate putt a b', 'no command fits'],
  ['quorate put a b --leese 1', 'unknown option'],
  ['quorate lease list all', 'too many arguments'],
  ['quorate lease grant soon', 'invalid'],
  ['quorate member add n4', 'required option'],
])('a wrong example does not parse: %s', (example, error) => {
  expect(() => parse(example)).toThrow(error)
})
