/**
 * `node scripts/smoke-start.mjs`: does what a new user does, on the Node in PATH. It runs
 * `npm start`, which installs and builds what is missing, writes and reads a key, and stops the
 * server.
 */

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT, say, SERVER } from './setup.mjs'

/** Includes the download of the packages. */
const START_MS = 15 * 60_000
const CALL_MS = 60_000

const folder = mkdtempSync(join(tmpdir(), 'quorate-smoke-'))
const url = `http://127.0.0.1:${await freePort()}`
const flags = [
  `--data-dir=${join(folder, 'data')}`,
  `--listen-client-urls=${url}`,
  `--advertise-client-urls=${url}`,
  '--listen-peer-urls=http://127.0.0.1:0',
]
const stdio = ['ignore', 'ignore', 'pipe']
const npm = spawn('npm', ['start', '--', ...flags], { cwd: ROOT, stdio, timeout: START_MS })
const exited = once(npm, 'exit')
let log = ''
try {
  await ready()
  await exercise()
  npm.kill('SIGTERM')
  assert.deepEqual(await exited, [0, null])
  say(`"npm start" works on Node ${process.versions.node}`)
} catch (error) {
  npm.kill('SIGTERM')
  await exited
  process.stderr.write(log)
  throw error
} finally {
  rmSync(folder, { recursive: true, force: true })
}

function ready() {
  return new Promise((resolve, reject) => {
    npm.stderr.on('data', (chunk) => {
      log += chunk
      if (log.includes('ready to serve client requests')) resolve()
    })
    npm.once('close', () => reject(new Error('"npm start" exited before the server was ready')))
  })
}

/** The commands speak gRPC. */
async function exercise() {
  assert.equal(command('put', 'greeting', 'hello'), 'OK\n')
  assert.equal(command('get', 'greeting'), 'greeting\nhello\n')
  const range = await fetched('/v3/kv/range', { method: 'POST', body: '{"key":"Z3JlZXRpbmc="}' })
  assert.match(range, /"value":"aGVsbG8="/)
  assert.match(await fetched('/ui/'), /<html/)
  const metrics = await fetched('/metrics')
  assert.match(metrics, /^quorate_connection_exceptions_total 0$/m)
}

function command(...args) {
  const all = [SERVER, ...args, `--endpoints=${url}`, '--dial-timeout=60s', '--command-timeout=60s']
  return execFileSync(process.execPath, all, { encoding: 'utf8', timeout: CALL_MS })
}

async function fetched(path, options) {
  const response = await fetch(url + path, { ...options, signal: AbortSignal.timeout(CALL_MS) })
  assert.equal(response.status, 200, path)
  return response.text()
}

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}
