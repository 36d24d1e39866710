/**
 * `npm test -- [vitest arguments]`: installs and builds what is missing, finds etcd and etcdctl for
 * the comparison tests, and runs the tests against the build.
 */

import { spawn } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { ensureDebianPrograms } from './debian-programs.mjs'
import { ensurePatroni } from './patroni.mjs'
import { checkNode, ensureBuild, ensurePackages, ROOT } from './setup.mjs'

checkNode()
ensurePackages(true)
const folder = ensureDebianPrograms()
const patroni = ensurePatroni()
ensureBuild()

const vitest = join(ROOT, 'node_modules', 'vitest', 'vitest.mjs')
const path = folder === undefined ? process.env.PATH : `${process.env.PATH}${delimiter}${folder}`
// Every Node process would spend 60 ms loading these certificates, and tests use only loopback.
delete process.env.NODE_EXTRA_CA_CERTS
const child = spawn(process.execPath, [vitest, 'run', ...process.argv.slice(2)], {
  cwd: ROOT,
  stdio: 'inherit',
  env: { QUORATE_TEST_PATRONI: patroni, ...process.env, PATH: path },
})
// A terminal sends SIGINT to the child too. Other signals reach only this process.
for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
process.on('SIGINT', () => {})
child.on('exit', (code, signal) => {
  if (signal === null) process.exitCode = code ?? 1
  else process.exitCode = 128 + { SIGHUP: 1, SIGINT: 2, SIGKILL: 9, SIGTERM: 15 }[signal]
})
