/** `npm run prove -- NAME [PART…] [options]`: runs other projects' checkers on this server. */

import { join } from 'node:path'
import { appendInstalled } from './programs/search-path.mjs'
import { checkNode, ensureBuild, ensureCompiled, ensurePackages, SERVER } from './setup.mjs'
import { useShippedNode } from './shipped-node.mjs'
import { runTool } from './tool.mjs'

const SOURCES = ['src', 'test/interop', 'test/sim', 'test/server/support', 'test/support']

checkNode()
ensurePackages(true)
await useShippedNode()
appendInstalled()
ensureBuild()
const output = ensureCompiled('test/prove', SOURCES)
// The compiled tool is in dist-bench, so it cannot find the server relative to itself.
runTool(join(output, 'test', 'prove', 'cli.js'), process.argv.slice(2), {
  QUORATE_TEST_SERVER: process.env.QUORATE_TEST_SERVER ?? SERVER,
})
