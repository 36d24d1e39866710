/** Moves benchmarks and long tests to the Node release that users get: the one in the image. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { installPackages } from './programs/installer.mjs'
import { fail, ROOT, say } from './setup.mjs'
import { runNode } from './tool.mjs'

/**
 * Returns if this Node is the one to use. Otherwise it runs the script again on the shipped Node,
 * and exits with its exit code. Unless `isRequired`, it stays on this Node if it cannot get that one.
 */
export async function useShippedNode({ isRequired = false } = {}) {
  const image = readFileSync(join(ROOT, 'deploy', 'docker', 'Dockerfile'), 'utf8')
  const [, major] = /^FROM node:(\d+)/m.exec(image)
  if (process.version.startsWith(`v${major}.`)) return
  const problem = putInPath(major)
  if (problem !== undefined) {
    const report = isRequired ? fail : say
    return report(
      `running on Node ${process.versions.node}, but releases ship ${major}: ${problem}`,
    )
  }
  say(`switching to Node ${major}, which releases ship`)
  process.exit(await runNode('node', process.argv.slice(1)))
}

/** Returns the reason for a failure, or undefined. */
function putInPath(major) {
  if (process.env.QUORATE_TEST_THIS_NODE) return 'QUORATE_TEST_THIS_NODE is set'
  if (process.platform === 'win32') return 'it is not fetched on Windows'
  try {
    installPackages([
      { from: 'conda', name: `nodejs=${major}`, programs: ['node'], isPinned: true },
    ])
    return undefined
  } catch (error) {
    return error.message
  }
}
