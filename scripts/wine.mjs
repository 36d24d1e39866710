/**
 * `npm run test:wine -- [vitest arguments]`: runs `npm test` with Node for Windows under Wine, in a
 * fresh copy of the checkout. It is optional, and says so if a program is missing.
 */

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installFromConda } from './programs/installer.mjs'
import { inPath } from './programs/search-path.mjs'
import { checkNode, ROOT, say } from './setup.mjs'

const LINKER = 'x86_64-w64-mingw32-ld'
/** Wine 8 lacks this function, without which the bundler and the compiler do not load. */
const RANDOM_LIBRARY = 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n'
/** It also fails every connection that sets a keep-alive delay, even that of Node's own fetch. */
const NO_KEEP_ALIVE = "require('net').Socket.prototype.setKeepAlive = function () { return this }"

checkNode()
const missing = ['wine', LINKER, 'micromamba'].filter((name) => !inPath(name))
if (missing.length > 0) {
  say(`skipped the tests under Wine: there is no ${missing.join(', no ')}`)
  process.exit(0)
}

const work = fs.mkdtempSync(join(tmpdir(), 'quorate-wine-'))
const at = (name) => join(work, name)
const env = { ...process.env, WINEPREFIX: at('prefix'), WINEDEBUG: '-all' }
// Ctrl-C ends the children, and this process then cleans up.
process.on('SIGINT', () => undefined)
try {
  installFromConda(at('node'), { name: 'nodejs=22', flags: ['--platform=win-64', '--no-deps'] })
  copyCheckout()
  setUpWine()
  process.exitCode = await runTests()
} finally {
  spawnSync('wineserver', ['--kill'], { env })
  fs.rmSync(work, { recursive: true, force: true, maxRetries: 3 })
}

function copyCheckout() {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard']
  const names = execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' }).split('\0')
  for (const name of names.filter((one) => one !== '' && fs.existsSync(join(ROOT, one)))) {
    fs.cpSync(join(ROOT, name), join(at('checkout'), name))
  }
}

function setUpWine() {
  say('setting up Wine')
  execFileSync('wine', ['winecfg', '-v', 'win10'], { env, stdio: 'ignore' })
  const library = at('prefix/drive_c/windows/system32/bcryptprimitives.dll')
  fs.writeFileSync(at('random.def'), RANDOM_LIBRARY)
  execFileSync(LINKER, ['--shared', '--entry=0', at('random.def'), '-o', library])
  fs.writeFileSync(at('preload.cjs'), NO_KEEP_ALIVE)
}

/** Node for Windows cannot write to a Linux pipe, so its output passes through a file. */
async function runTests() {
  const output = fs.openSync(at('output'), 'a')
  // The variables of this npm have Linux paths.
  const own = Object.entries(env).filter(([name]) => !name.startsWith('npm_'))
  const windows = { WINEPATH: `Z:${at('node')}`, NODE_OPTIONS: `--require=Z:${at('preload.cjs')}` }
  const tests = spawn('wine', ['cmd', '/c', 'npm', 'test', '--', ...process.argv.slice(2)], {
    cwd: at('checkout'),
    env: { ...Object.fromEntries(own), ...windows },
    stdio: ['ignore', output, output],
  })
  const tail = spawn('tail', ['-n+1', '-f', `--pid=${tests.pid}`, at('output')], {
    stdio: 'inherit',
  })
  const [[code]] = await Promise.all([once(tests, 'exit'), once(tail, 'exit')])
  return code ?? 1
}
