/** Runs the test suites in a copy of `scripts`, with one test file and its own list of programs. */

import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../docs/pages.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'

async function runSuite(suite: string, source: string, packages: object[] = [], more = {}) {
  const root = await temporaryDirectory()
  cpSync(join(ROOT, 'scripts'), join(root, 'scripts'), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
  const projects = [{ test: { name: 'unit', globals: true } }]
  const files = {
    'scripts/programs/list.mjs': `export const PACKAGES = ${JSON.stringify(packages)}`,
    'scripts/node-version': process.versions.node,
    'vitest.config.mjs': `export default ${JSON.stringify({ test: { projects, cache: false } })}`,
    'one.test.js': `test('passes', () => {}); ${source}`,
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  const env = { CI: 'true', PATH: root, XDG_CACHE_HOME: root, ...more }
  const args = ['scripts/test.mjs', `--suite=${suite}`]
  const { status, output } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' })
  return { status, output: output.join('') }
}

const LACKS_ETCD = "describe.skip('a (skipped: no etcd in PATH)', () => test('b', () => {}))"

test('the quick suite passes with a skip, and ends with what it left out', async () => {
  expect(await runSuite('quick', LACKS_ETCD)).toEqual({
    status: 0,
    output: expect.stringMatching(/Skipped 1 test: no etcd in PATH\nLeft out: .*\n\.ci\/run /),
  })
})

test('the quick suite fails on a skip in CI, and prints where its time went', async () => {
  expect(await runSuite('quick', LACKS_ETCD, [], { QUORATE_TEST_COMPLETE: '1' })).toEqual({
    status: 1,
    output: expect.stringMatching(/\d  one.test.js\n.*\nSet-up took \d+ s.*\nSkipped 1 test/),
  })
})

test.each([
  ['a missing program', LACKS_ETCD, 'no etcd in PATH'],
  ['a skip without a reason', "test.skip('a', () => {})", 'see one.test.js'],
  ['a skip inside a test', "test('a', ({ skip }) => skip('cannot mount'))", 'cannot mount'],
  ['a failed test', "test('a', () => { throw new Error('broken') })", 'broken'],
])('the complete suite fails on %s', async (_, source, text) => {
  expect(await runSuite('all', source)).toEqual({
    status: 1,
    output: expect.stringContaining(text),
  })
})

test('the complete suite passes with an excused skip, and names the release checks', async () => {
  expect(
    await runSuite('all', "test('a', ({ skip }) => skip('this machine has no IPv6'))"),
  ).toEqual({
    status: 0,
    output: expect.stringMatching(/no IPv6\n.*check:release.*\n.*chaos-1/),
  })
})

test('the complete suite fails if it cannot install a program', async () => {
  expect(await runSuite('all', '', [{ from: 'conda', name: 'helm', programs: ['helm'] }])).toEqual({
    status: 1,
    output: expect.stringContaining('helm comes from conda-forge: install micromamba'),
  })
})
