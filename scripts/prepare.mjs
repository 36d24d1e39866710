/**
 * npm runs this after `npm install`, before `npm pack`, and when it installs from git. It rebuilds
 * a stale dist if the tools are installed, so `npm ci --omit=dev` leaves dist alone.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { build, checkNode, isBuilt, ROOT } from './setup.mjs'

const TOOLS = ['rolldown', 'typescript']

if (TOOLS.every((name) => existsSync(join(ROOT, 'node_modules', name)))) {
  checkNode()
  if (!isBuilt()) build()
}
