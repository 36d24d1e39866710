/**
 * `npm run chaos -- [options]`: runs real servers under faults. With `disks` as the first argument,
 * it damages their data while they are down.
 */

import { join } from 'node:path'
import { appendInstalled } from './programs/search-path.mjs'
import { checkNode, ensureBuild, ensureCompiled, ensurePackages, ROOT, SERVER } from './setup.mjs'
import { useShippedNode } from './shipped-node.mjs'
import { runTool } from './tool.mjs'

const SOURCES = ['src', 'test/sim', 'test/server/support', 'test/support']

checkNode()
ensurePackages(true)
await useShippedNode()
appendInstalled()
ensureBuild()
const output = ensureCompiled('test/chaos', SOURCES)
const [first, ...others] = process.argv.slice(2)
const isDisks = first === 'disks'
const entry = join(output, 'test', 'chaos', isDisks ? 'rigs' : '', 'cli.js')
// The compiled tool is in dist-bench, so it cannot find these relative to itself.
runTool(entry, isDisks ? others : process.argv.slice(2), {
  QUORATE_TEST_SERVER: process.env.QUORATE_TEST_SERVER ?? SERVER,
  QUORATE_TEST_PROTO: process.env.QUORATE_TEST_PROTO ?? join(ROOT, 'proto'),
})
