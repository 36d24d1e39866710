/** `npm run test:newest`: runs the quick tests on the newest LTS Node. A skipped test fails. */

import { join } from 'node:path'
import { installPackages } from './programs/installer.mjs'
import { NEWEST_NODE } from './programs/nodes.mjs'
import { folderOf } from './programs/search-path.mjs'
import { ROOT } from './setup.mjs'
import { runNode } from './tool.mjs'

installPackages([NEWEST_NODE])
process.env.QUORATE_TEST_COMPLETE = '1'
const node = join(folderOf(NEWEST_NODE), 'bin', 'node')
process.exit(await runNode(node, [join(ROOT, 'scripts', 'test.mjs'), ...process.argv.slice(2)]))
