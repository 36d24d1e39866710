/** Startup time depends on the files that the built program loads, so these tests pin them. */

import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { PATIENT_FLAGS } from '../support/patience.ts'

const PROGRAM = fileURLToPath(new URL('../../dist/server/index.js', import.meta.url))
const REPORTER = `process.on('exit', () => console.log(JSON.stringify(Object.keys(require.cache))))`
const [CLIENT_URL, PEER_URL] = ['unix://client:1', 'unix://peer:1']

function filesOf(child: Child): string[] {
  const paths = JSON.parse(String(child.stdout)) as string[]
  return paths.map((path) => basename(path, '.js')).filter((name) => name !== 'reporter.cjs')
}

test('a get loads only its own files, and a server loads no commands', async () => {
  const cwd = await temporaryDirectory()
  writeFileSync(join(cwd, 'reporter.cjs'), REPORTER)
  const start = (...args: string[]): Child =>
    new Child(process.execPath, ['-r', './reporter.cjs', PROGRAM, ...args], { cwd })
  const server = start(
    ...['--listen-client-urls', CLIENT_URL, '--advertise-client-urls', CLIENT_URL],
    ...['--listen-peer-urls', PEER_URL, '--initial-advertise-peer-urls', PEER_URL],
  )
  onTestFinished(async () => void (await server.kill9()))
  await server.waitForOutput(/ready to serve client requests/)

  const get = start('get', 'key', '--endpoints', CLIENT_URL, ...PATIENT_FLAGS)
  expect(await get.waitForExit()).toMatchObject({ code: 0 })
  expect(filesOf(get).toSorted()).toEqual([
    ...['base', 'cli', 'client', 'codec', 'command', 'compiled-code', 'flags', 'index'],
    'process-exit',
    'rolldown-runtime',
  ])

  await server.stop()
  const watched = ['running-server', 'cli', 'aws-sdk', 'jobs', 'backup-jobs', 'backup-start']
  watched.push('tracing', 'v8-profiler', 'profile-routes', 'issuer', 'yaml-parser', 'encoding')
  expect(filesOf(server).filter((name) => watched.includes(name))).toEqual(['running-server'])
})
