/** Runs a script in a copy of `scripts`, with stand-ins for npm and the Node it fetches. */

import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../deploy/files.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'

const SCRIPT = `await (await import('./scripts/shipped-node.mjs')).useShippedNode()
console.log('stayed')`
const NPM = `#!/bin/sh
mkdir -p package/bin
printf '#!/bin/sh\\necho "$(command -v node) $2"; exit 7' | install /dev/stdin package/bin/node
tar -czf node.tgz package && rm -r package`
/** Another patch release of the Node that runs the tests. */
const OTHER = process.versions.node.replace(/\d+$/, '99')

async function checkout(version: string, npm = NPM) {
  const root = await temporaryDirectory()
  cpSync(join(ROOT, 'scripts'), join(root, 'scripts'), { recursive: true })
  writeFileSync(join(root, 'scripts/node-version'), `${version}\n`)
  writeFileSync(join(root, 'npm'), npm, { mode: 0o755 })
  writeFileSync(join(root, 'run.mjs'), SCRIPT)
  return (variables = {}) => {
    const options = {
      env: { PATH: `${root}:/bin:/usr/bin`, XDG_CACHE_HOME: root, ...variables },
      encoding: 'utf8',
    } as const
    return spawnSync(process.execPath, [join(root, 'run.mjs'), '--flag'], options)
  }
}

test('stays on the shipped Node', async () => {
  const run = await checkout(process.versions.node)
  expect(run()).toMatchObject({ stdout: 'stayed\n', stderr: '' })
})

test('fetches the shipped Node once, and runs the script on it unless told not to', async () => {
  const run = await checkout(OTHER)
  const moved = { status: 7, stdout: expect.stringMatching(/\.99\/\S+ --flag\n$/) }
  expect(run()).toMatchObject({ ...moved, stderr: expect.stringContaining(`@${OTHER}`) })
  expect(run()).toMatchObject({ ...moved, stderr: expect.not.stringContaining('unpacking') })
  expect(run({ QUORATE_TEST_THIS_NODE: '1' }).stdout).toBe('stayed\n')
})

test('says that it runs on another Node if the shipped one cannot be fetched', async () => {
  const run = await checkout(OTHER, '#!/bin/sh\necho offline >&2; exit 1')
  const { stdout, stderr } = run()
  expect(stdout).toBe('stayed\n')
  expect(stderr).toContain(
    `${process.versions.node}, but releases ship ${OTHER}: npm failed: offline`,
  )
})

test('the image has the same major release of Node as the other packages', () => {
  const major = Number.parseInt(readFileSync(join(ROOT, 'scripts/node-version'), 'utf8'))
  const image = readFileSync(join(ROOT, 'deploy/docker/Dockerfile'), 'utf8')
  expect(new Set(image.match(/(?<=^FROM node:)\d+/gm))).toEqual(new Set([String(major)]))
})
