/**
 * `node scripts/year-programs.mjs COMMIT`: provides the programs of `soak --year`, and prints their
 * paths as JSON. They are the releases of that commit and of this checkout, kube-apiserver and
 * Prometheus.
 */

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { installPackages } from './programs/installer.mjs'
import { PACKAGES } from './programs/list.mjs'
import { allInPath, CACHE } from './programs/search-path.mjs'
import { inspectNode } from './release/node-runtime.mjs'
import { digestOf, fail, ROOT } from './setup.mjs'

const KEPT = join(ROOT, 'dist-bench')
const STEP_LIMIT_MS = 600_000

const [commit] = process.argv.slice(2)
const oldCheckout = join(CACHE, `release-${commit.slice(0, 8)}`)
const node = shippableNode()
const programs = {
  apiServer: process.env.QUORATE_TEST_KUBE_APISERVER || installed('kube-apiserver'),
  prometheus: installed('prometheus'),
}
runScript(ROOT, 'scripts/old-build.mjs', commit, oldCheckout)
const packaging = digestOf(['deploy/archive', 'scripts/release'], ['dist/.inputs'])
const oldRelease = release('old', oldCheckout, commit)
const newRelease = release('new', ROOT, packaging)
console.log(JSON.stringify({ ...programs, oldRelease, newRelease, node: node.version }))

/** Returns the release's folder. It is built again only if `inputs` or the Node have changed. */
function release(name, checkout, inputs) {
  const folder = join(KEPT, `year-${name}`)
  const stamp = join(folder, '.inputs')
  const wanted = `${inputs} ${node.version}`
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === wanted) return folder
  rmSync(folder, { recursive: true, force: true })
  runScript(checkout, 'scripts/release.mjs', '--node', node.path, '--out', folder)
  writeFileSync(stamp, wanted)
  return folder
}

/** The Node that runs the benchmarks may need shared libraries, which an archive cannot pack. */
function shippableNode() {
  const reasons = []
  for (const path of [process.execPath, ...allInPath('node')]) {
    try {
      return inspectNode(path)
    } catch (error) {
      reasons.push(error.message)
    }
  }
  return fail(`no Node in PATH can be packed into an archive:\n${reasons.join('\n')}`)
}

function installed(program) {
  try {
    installPackages(PACKAGES.filter((entry) => entry.programs.includes(program)))
  } catch (error) {
    fail(`no ${program}: ${error.message}`)
  }
  return allInPath(program)[0]
}

/** Sends the script's output to standard error, because standard output carries the result. */
function runScript(cwd, ...args) {
  execFileSync(process.execPath, args, { cwd, stdio: ['ignore', 2, 2], timeout: STEP_LIMIT_MS })
}
