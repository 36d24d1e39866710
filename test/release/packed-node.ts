/**
 * The Node that the tests pack into a release: the one that runs npm. The slow tier itself may run
 * on conda-forge's, which cannot be packed.
 */

import { execFileSync } from 'node:child_process'

const path = process.env['npm_node_execpath'] ?? process.execPath
const print = (code: string): string => execFileSync(path, ['-p', code]).toString().trim()
const isShared = print('process.config.variables.node_shared') === 'true'

export const PACKED_NODE = {
  path,
  version: print('process.versions.node'),
  unfit: isShared ? ' (skipped: this Node needs libnode)' : undefined,
}
