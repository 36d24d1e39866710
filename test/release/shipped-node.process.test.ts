/** Runs a script in a copy of `scripts`, with stand-ins for micromamba and the Node it installs. */

import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../deploy/files.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'

const SCRIPT = `await (await import('./scripts/shipped-node.mjs')).useShippedNode()
console.log('stayed')`
const MICROMAMBA = `#!/bin/sh
PATH=/bin:/usr/bin
mkdir -p "$3/bin"
printf '#!/bin/sh\\necho "$(command -v node) $2"; exit 7' | install /dev/stdin "$3/bin/node"`

async function checkout(major: number, micromamba = MICROMAMBA) {
  const root = await temporaryDirectory()
  cpSync(join(ROOT, 'scripts'), join(root, 'scripts'), { recursive: true })
  mkdirSync(join(root, 'deploy/docker'), { recursive: true })
  writeFileSync(join(root, 'deploy/docker/Dockerfile'), `FROM node:${major}-slim\n`)
  writeFileSync(join(root, 'micromamba'), micromamba, { mode: 0o755 })
  writeFileSync(join(root, 'run.mjs'), SCRIPT)
  return (variables = {}) => {
    const options = {
      env: { PATH: root, XDG_CACHE_HOME: root, ...variables },
      encoding: 'utf8',
    } as const
    return spawnSync(process.execPath, [join(root, 'run.mjs'), '--flag'], options)
  }
}

test('stays on a Node of the shipped release', async () => {
  const run = await checkout(Number.parseInt(process.versions.node))
  expect(run()).toMatchObject({ stdout: 'stayed\n', stderr: '' })
})

test('fetches the shipped Node once, and runs the script on it unless told not to', async () => {
  const run = await checkout(99)
  const moved = { status: 7, stdout: expect.stringMatching(/\/nodejs-99\/\S+ --flag\n$/) }
  expect(run()).toMatchObject({ ...moved, stderr: expect.stringContaining('nodejs=99') })
  expect(run()).toMatchObject({ ...moved, stderr: expect.not.stringContaining('fetching') })
  expect(run({ QUORATE_TEST_THIS_NODE: '1' }).stdout).toBe('stayed\n')
})

test('says that it runs on another Node if the shipped one cannot be fetched', async () => {
  const run = await checkout(99, '#!/bin/sh\necho offline >&2; exit 1')
  const { stdout, stderr } = run()
  expect(stdout).toBe('stayed\n')
  expect(stderr).toContain(
    `${process.versions.node}, but releases ship 99: micromamba failed: offline`,
  )
})
