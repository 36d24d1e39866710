/**
 * The Node that the tests pack into a release. They may themselves run on a distribution's, which
 * needs a shared library and cannot be packed, so the others in PATH count too.
 */

import { spawnSync } from 'node:child_process'
import { delimiter, join } from 'node:path'

function print(node: string, code: string): string {
  const { status, stdout } = spawnSync(node, ['-p', `String(${code})`], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : ''
}

const inPath = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'node'))
const found = [process.execPath, ...inPath].find(
  (node) => print(node, 'process.config.variables.node_shared') === 'false',
)
const path = found ?? process.execPath

export const PACKED_NODE = {
  path,
  version: print(path, 'process.versions.node'),
  unfit: found === undefined ? ' (skipped: every Node in PATH needs libnode)' : undefined,
}
