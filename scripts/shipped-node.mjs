/** Moves benchmarks and long tests to the build of Node that a release ships. */

import { installPackages } from './programs/installer.mjs'
import { SHIPPED_NODE } from './programs/nodes.mjs'
import { fail, say } from './setup.mjs'
import { runNode } from './tool.mjs'

/**
 * Returns if this Node is the one to use. Otherwise it runs the script again on the shipped Node,
 * and exits with its exit code. Unless `isRequired`, it stays on this Node if it cannot get that
 * one.
 */
export async function useShippedNode({ isRequired = false } = {}) {
  const { version } = SHIPPED_NODE
  if (process.versions.node === version) return
  const problem = putInPath()
  if (problem !== undefined) {
    const report = isRequired ? fail : say
    return report(
      `running on Node ${process.versions.node}, but releases ship ${version}: ${problem}`,
    )
  }
  say(`switching to Node ${version}, which releases ship`)
  process.exit(await runNode('node', process.argv.slice(1)))
}

/** Returns the reason for a failure, or undefined. */
function putInPath() {
  if (process.env.QUORATE_TEST_THIS_NODE) return 'QUORATE_TEST_THIS_NODE is set'
  if (process.platform === 'win32') return 'it is not fetched on Windows'
  try {
    installPackages([SHIPPED_NODE])
    return undefined
  } catch (error) {
    return error.message
  }
}
