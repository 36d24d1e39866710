/**
 * `node scripts/old-build.mjs COMMIT FOLDER`: clones a commit of this repository into the folder,
 * and builds it with its own packages. It does nothing if the folder has a finished build.
 */

import { execFileSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, say } from './setup.mjs'

const [commit, folder] = process.argv.slice(2)
const run = (cwd, program, ...args) => execFileSync(program, args, { cwd, stdio: 'inherit' })

// Every release writes this file at the end of its build.
if (!existsSync(join(folder, 'dist', '.inputs'))) {
  say(`building commit ${commit.slice(0, 8)} in ${folder}`)
  rmSync(folder, { recursive: true, force: true })
  run(ROOT, 'git', 'clone', '--quiet', '--no-checkout', ROOT, folder)
  run(folder, 'git', 'checkout', '--quiet', '--detach', commit)
  const options = ['--include=dev', '--prefer-offline', '--no-audit', '--no-fund', '--silent']
  run(folder, 'npm', 'ci', ...options)
  run(folder, process.execPath, 'scripts/prepare.mjs')
}
