/** `npm run bench -- [options]`: runs the benchmarks against the current build. */

import { join } from 'node:path'
import { checkNode, ensureBuild, ensureCompiled, ensurePackages } from './setup.mjs'
import { runTool } from './tool.mjs'

checkNode()
ensurePackages(true)
ensureBuild()
const output = ensureCompiled('bench', ['src', 'test/support', 'test/interop/kubernetes'])
runTool(join(output, 'bench', 'index.js'), process.argv.slice(2))
