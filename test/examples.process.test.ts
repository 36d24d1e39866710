/** The programs in `examples` run and print the expected output. */

import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const FOLDER = join(ROOT, 'examples')

const OUTPUTS: Readonly<Record<string, string>> = {
  'config-reload.mjs': `at the start: { 'log-level': 'info', workers: '8' }
after a change: { 'log-level': 'debug', workers: '8' }
`,
  'health-check.mjs': `found while it is well
not found while it is not
found again
`,
  'leader-election.mjs': `instance 1 leads
instance 2 leads
`,
  'lock.mjs': `left of 5 after 3 sales: 2
`,
  'service-discovery.mjs': `all are up: [ '10.0.0.1:80', '10.0.0.2:80', '10.0.0.3:80' ]
one has signed off: [ '10.0.0.2:80', '10.0.0.3:80' ]
one has crashed: [ '10.0.0.2:80' ]
`,
  'three-services.mjs': `north sold one for 5
south sold one for 5
south sold one for 4
`,
}

async function run(...words: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: ROOT })
  return stdout
}

test('every example is run', () => {
  const programs = readdirSync(FOLDER).filter((name) => name.endsWith('.mjs'))
  expect(programs.toSorted()).toEqual(Object.keys(OUTPUTS))
})

test.concurrent.each(Object.entries(OUTPUTS))('%s', async (name, output) => {
  expect(await run(join(FOLDER, name))).toBe(output)
})

test('the tests with a server pass', async () => {
  const vitest = join(ROOT, 'node_modules', 'vitest', 'vitest.mjs')
  const words = ['run', '--root', join(FOLDER, 'vitest'), '--reporter=json', '--no-isolate']
  expect(JSON.parse(await run(vitest, ...words))).toMatchObject({
    success: true,
    numPassedTests: 3,
  })
})
