/** The README's commands and the built modules, in a form that also runs on macOS and Windows. */

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type * as ClientModule from '../src/client.ts'
import type * as EmbedModule from '../src/embed.ts'
import { ROOT } from './docs/pages.ts'
import { Child } from './support/processes/child-process.ts'
import { freeFirstPort, freePort } from './support/processes/free-port.ts'
import { READY } from './support/processes/test-bed.ts'
import { temporaryDirectory } from './support/storage/storage.ts'

const NPM = process.env['npm_execpath']
/** Windows cannot signal npm, so each Node prints its pid, to be killed. */
const PRINT_PID = "--import=data:text/javascript,console.log('pid',process.pid)"
const NODE_OPTIONS = `${process.env['NODE_OPTIONS'] ?? ''} ${process.platform === 'win32' ? PRINT_PID : ''}`
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')
const load = createRequire(import.meta.url)

async function npmRun(script: string, port: number, data: string, ready: RegExp): Promise<Child> {
  const words = [NPM ?? '', 'run', script, '--', `--port=${port}`, `--data-dir=${data}`]
  const child = new Child(process.execPath, words, { cwd: ROOT, env: { NODE_OPTIONS } })
  onTestFinished(() => stop(child))
  await child.waitForOutput(ready)
  return child
}

/** The wait ends only when the servers have exited too, because they share npm's output. */
async function stop(npm: Child): Promise<void> {
  // The second Node is the script, after npm. A cluster's members exit with it.
  const [, script] = npm.output.match(/(?<=^pid )\d+/gm) ?? []
  if (script === undefined) npm.signal('SIGTERM')
  else if (npm.running) process.kill(Number(script))
  await npm.waitForExit()
}

function quorate(port: number, ...words: string[]): string {
  const command = ['dist/server', `--endpoints=127.0.0.1:${port}`, ...words]
  return execFileSync(process.execPath, command, { cwd: ROOT, encoding: 'utf8', stdio: 'pipe' })
}

test("every npm script starts with a command that Windows' cmd can find", () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }
  const isFound = (name: string): boolean =>
    /^(node|npm)$/.test(name) ||
    [`${name}.cmd`, `node_modules/.bin/${name}`].some((path) => existsSync(join(ROOT, path)))
  expect(Object.values(scripts).filter((line) => !isFound(line.split(' ')[0]!))).toEqual([])
})

test('the build lists the licenses of the bundled packages', () => {
  expect(read('dist/licenses.txt')).toMatch(/^commander \d/m)
})

test.runIf(NPM)('npm start serves, stops with npm, and restarts without a warning', async () => {
  const [port, data] = [await freePort(), join(await temporaryDirectory(), 'my data')]
  const first = await npmRun('start', port, data, READY)
  quorate(port, 'apply', '/shop/', 'examples/settings/shop.yaml', '--yes')
  await stop(first)
  const second = await npmRun('start', port, data, READY)
  expect(await (await fetch(`http://127.0.0.1:${port}/kv/shop/workers`)).text()).toBe('8')
  expect(await (await fetch(`http://127.0.0.1:${port}/ui/`)).text()).toContain('main.js')
  expect(second.output).not.toContain('open to other users')
})

test.runIf(NPM)('npm run cluster replicates a write', async () => {
  const port = await freeFirstPort()
  await npmRun('cluster', port, await temporaryDirectory(), /all members are ready/)
  quorate(port, 'put', 'hello', 'world')
  expect(quorate(port + 30_000, 'get', 'hello')).toBe('hello\nworld\n')
})

test("the built modules work, and leave their host's priority alone", async () => {
  const { startServer } = load('../dist/embed.js') as typeof EmbedModule
  const { connect } = load('../dist/client.js') as typeof ClientModule
  const priority = getPriority()
  await using server = await startServer({ dataDir: await temporaryDirectory() })
  const body = JSON.stringify({ name: 'ann', password: 'secret' })
  const added = await fetch(`${server.endpoints[0]}/v3/auth/user/add`, { method: 'POST', body })
  expect([added.status, getPriority()]).toEqual([200, priority])
  await using db = await connect({ endpoints: server.endpoints })
  expect(await db.put('hello', 'world')).toMatchObject({ revision: 2 })
})
