/** `npm run bench -- [options]`: runs the benchmarks against the current build. */

import { join } from 'node:path'
import { appendInstalled } from './programs/search-path.mjs'
import { checkNode, ensureBuild, ensureCompiled, ensurePackages } from './setup.mjs'
import { useShippedNode } from './shipped-node.mjs'
import { runTool } from './tool.mjs'

checkNode()
ensurePackages(true)
await useShippedNode()
appendInstalled()
ensureBuild()
const output = ensureCompiled('bench', ['src', 'test/support', 'test/interop/kubernetes'])
runTool(join(output, 'bench', 'index.js'), process.argv.slice(2))
