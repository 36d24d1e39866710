/** The previews of `diff`, `apply` and `revert`, and the diffs of `history`. */

import { expect, onTestFinished, test } from 'vitest'
import { useSettingsBed } from './settings-bed.ts'
import { mustSucceed } from '../support/success.ts'

const { quorate } = useSettingsBed()

const FILLER = Array.from({ length: 10 }, (_, i) => `n${i}: ${i}\n`).join('')
const BEFORE = `log: debug\npassword: hunter1\n${FILLER}payments: test\n`
const AFTER = `log: info\npassword: hunter2\n${FILLER}payments: live\n`
const DIFF = `
    - log: debug
    - password: ••••••
    + log: info
    + password: ••••••
      n0: 0
      n1: 1
      n2: 2
    … 4 unchanged lines
      n7: 7
      n8: 8
      n9: 9
    - payments: test
    + payments: live
`

async function diffOf(before: string, after: string, flags = ''): Promise<string> {
  await mustSucceed(quorate('put /d/k', before))
  return (await quorate(`diff /d/ - --format json${flags}`, JSON.stringify({ k: after }))).out
}

function useTerminal(): void {
  const { isTTY } = process.stdout
  onTestFinished(() => void (process.stdout.isTTY = isTTY))
  process.stdout.isTTY = true
}

test('diff shows every changed line of a value, and no password unless asked', async () => {
  const out = await diffOf(BEFORE, AFTER)
  expect(out).toContain(DIFF)
  expect(out).not.toContain('hunter')
  expect(await diffOf(BEFORE, AFTER, ' --show-secrets')).toContain('\n    + password: hunter2\n')
})

test('diff adds no lines to a row that shows the whole change', async () => {
  const out = await diffOf(`a: 1\n${FILLER}`, `a: 22\n${FILLER}`)
  expect(out).toMatch(/^~ .*\n1 key to change.\nCompared with revision \d+\n$/)
})

test('diff reports a change of a masked password', async () => {
  expect(await diffOf('pg://a:hunter1@db', 'pg://a:hunter2@db')).toContain(
    '"pg://a:••••••@db" → "pg://a:••••••@db" (a secret changed)\n',
  )
})

test('diff escapes control characters, and cuts a long diff unless it has --full', async () => {
  const long = `${'x'.repeat(2100)}\n${'\x1b[2J\n'.repeat(600)}`
  const out = await diffOf('a\n', long)
  expect(out).toContain('x… and 100 more characters; add --full to see them\n    + \\x1b[2J\n')
  expect(out).toContain('… and 102 more lines; add --full')
  expect(await diffOf('a\n', long, ' --full')).not.toContain('add --full')
})

test('--full lists the lines of a new value', async () => {
  const file = JSON.stringify({ k: AFTER })
  const { out } = await quorate('apply /new/ - --format json --dry-run --full', file)
  expect(out).toContain('\n    + payments: live\n')
  expect(out).not.toContain('hunter')
})

test('history keeps one line for each change in a pipe, and points to --full', async () => {
  for (const value of [BEFORE, AFTER]) await mustSucceed(quorate('put /h', value))
  const { out, err } = await quorate('history /h')
  expect(out.trimEnd().split('\n')).toHaveLength(3)
  expect(err).toContain('add --full')
  expect((await quorate('history /h --full')).out).toContain(DIFF)
})

test('history and revert show a masked diff in color on a terminal', async () => {
  const { header } = JSON.parse((await quorate('put /t -w json', BEFORE)).out)
  await mustSucceed(quorate('put /t', AFTER))
  useTerminal()
  const history = await quorate('history /t')
  const revert = await quorate(`revert /t --rev ${header.revision} --dry-run`)
  expect(history.out).toContain('\x1b[32m+ payments: live\x1b[0m')
  expect(revert.out).toContain('\x1b[31m- payments: live\x1b[0m')
  expect(history.out + revert.out).not.toContain('hunter')
})
