/**
 * `npm run site`: builds the manual as a static site in site/dist, and fails on a broken link.
 * `npm run site -- preview` then serves it.
 *
 * The site has its own packages, which only this script installs.
 */

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { digestOf, fail, ROOT, say } from './setup.mjs'
import { runTool } from './tool.mjs'

const SITE = join(ROOT, 'site')
const PACKAGES = join(SITE, 'node_modules')

ensureSitePackages()
const [command = 'build', ...flags] = process.argv.slice(2)
// VitePress's own preview listens on all addresses, and ignores --host. Vite's stays on loopback.
const [tool, ...own] =
  command === 'preview' ? ['vite', `--base=${process.env.QUORATE_SITE_BASE ?? '/'}`] : ['vitepress']
runTool(join(PACKAGES, tool, 'bin', `${tool}.js`), [command, SITE, ...own, ...flags])

function ensureSitePackages() {
  const stamp = join(PACKAGES, '.inputs')
  const inputs = digestOf([], ['site/package.json', 'site/package-lock.json'])
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === inputs) return
  say("installing the site's packages (npm ci)")
  const install = 'npm ci --include=dev --ignore-scripts --loglevel=error'
  // On Windows, only a shell can start `npm`.
  const { status } = spawnSync(install, { cwd: SITE, shell: true, stdio: 'inherit' })
  if (status !== 0) fail("the site's packages cannot be installed")
  writeFileSync(stamp, inputs)
}
