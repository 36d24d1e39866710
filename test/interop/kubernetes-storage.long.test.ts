/**
 * Runs Kubernetes' own storage tests against this server. They come with the module
 * k8s.io/apiserver, which the go command downloads, and we replace the one file that starts an
 * etcd.
 */

import { chmodSync, copyFileSync, cpSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { findGo, goCommand } from '../support/programs/go.ts'
import { isMissing, serverCommand, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { VERSION } from './kubernetes/sources.ts'

const MODULE = 'k8s.io/apiserver'
const STORAGE = 'pkg/storage/etcd3'
const LIMIT_MS = 40 * 60_000
/** Fewer passes mean that some tests did not run. */
const PASSED_MIN = 400

const go = findGo()

describe.skipIf(isMissing(go))(suiteName('Kubernetes storage', go), () => {
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  test('passes its own tests', { timeout: LIMIT_MS }, async () => {
    const folder = bed.temporaryDirectory()
    const sources = build(folder)
    const environment = { QUORATE_COMMAND: serverCommand().join('\n') }
    const child = bed.track(
      new Child(join(folder, 'storage.test'), ['-test.v'], { cwd: sources, env: environment }),
    )
    await child.waitForExit(LIMIT_MS)
    const lines = child.output.split('\n').map((line) => line.trim())
    expect(lines.filter((line) => /^(--- FAIL|panic:)/.test(line))).toEqual([])
    expect(lines.filter((line) => line.startsWith('--- PASS')).length).toBeGreaterThan(PASSED_MIN)
  })
})

/** Builds `storage.test` in the folder, and returns the directory to run it in. */
function build(folder: string): string {
  const run = (...words: string[]): string =>
    goCommand(folder, words, { GO111MODULE: 'on', GOFLAGS: '-mod=mod' }, LIMIT_MS).trim()
  run('mod', 'init', 'quorate.test/kubernetes')
  run('get', '-t', `${MODULE}/${STORAGE}@v0${VERSION.slice(1)}`)
  const own = join(folder, 'apiserver')
  cpSync(run('list', '-m', '-f', '{{.Dir}}', MODULE), own, { recursive: true })
  // Go's module cache is read-only, and so is this copy of it.
  for (const name of ['', ...readdirSync(own, { recursive: true, encoding: 'utf8' })]) {
    chmodSync(join(own, name), 0o755)
  }
  const stand = fileURLToPath(new URL('./kubernetes/testserver.go', import.meta.url))
  copyFileSync(stand, join(own, STORAGE, 'testserver/test_server.go'))
  run('mod', 'edit', '-replace', `${MODULE}=./apiserver`)
  run('test', '-c', '-o', 'storage.test', `${MODULE}/${STORAGE}`)
  return join(own, STORAGE)
}
