/**
 * `node scripts/install-node.mjs shipped|oldest`: installs that Node if needed, and prints its
 * folder.
 */

import { join } from 'node:path'
import { installPackages } from './programs/installer.mjs'
import { OLDEST_NODE, SHIPPED_NODE } from './programs/nodes.mjs'
import { folderOf } from './programs/search-path.mjs'
import { fail } from './setup.mjs'

const node = { shipped: SHIPPED_NODE, oldest: OLDEST_NODE }[process.argv[2]]
if (node === undefined) fail('usage: node scripts/install-node.mjs shipped|oldest')
try {
  installPackages([node])
} catch (error) {
  fail(`cannot install Node ${node.version}: ${error.message}`)
}
console.log(join(folderOf(node), 'bin'))
