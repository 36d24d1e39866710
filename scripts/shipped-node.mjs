/** Moves benchmarks and long tests to the Node release that users get: the one in the image. */

import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { installFromConda } from './conda-programs.mjs'
import { ROOT, say } from './setup.mjs'
import { runNode } from './tool.mjs'

/**
 * Returns if this Node is the one to use. Otherwise it runs the script again on the shipped Node,
 * and exits with its exit code. Call it after `ensurePackages`, which may empty the cache.
 */
export async function useShippedNode() {
  const image = readFileSync(join(ROOT, 'deploy', 'docker', 'Dockerfile'), 'utf8')
  const [, major] = /^FROM node:(\d+)/m.exec(image)
  if (process.version.startsWith(`v${major}.`)) return
  // The package's own bin also has openssl and other programs, which must not hide the system's.
  const node = join(ROOT, 'node_modules', '.cache', `node-${major}`, 'only-node', 'node')
  const problem = process.env.QUORATE_TEST_THIS_NODE
    ? 'QUORATE_TEST_THIS_NODE is set'
    : ensureLink(node, major)
  if (problem !== undefined) {
    return say(`running on Node ${process.versions.node}, but releases ship ${major}: ${problem}`)
  }
  say(`switching to Node ${major}, which releases ship`)
  const PATH = `${dirname(node)}${delimiter}${process.env.PATH}`
  process.exit(await runNode(node, process.argv.slice(1), { PATH }))
}

/** Returns the reason for a failure, or undefined. The link is made last, so it marks success. */
function ensureLink(link, major) {
  if (existsSync(link)) return undefined
  if (process.platform === 'win32') return 'it is not fetched on Windows'
  const problem = installFromConda(join(link, '..', '..'), [`nodejs=${major}`])
  if (problem !== undefined) return problem
  mkdirSync(dirname(link))
  symlinkSync('../bin/node', link)
  return undefined
}
