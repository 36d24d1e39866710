/**
 * Assembles the folder that the archive unpacks to:
 *
 *     bin/quorate      the launcher
 *     lib/             Node, the build, and the packages that stay outside the bundle
 *     share/           the manual page and the shell completions
 *     docs/, deploy/   as in the repository
 */

import { chmodSync, cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { ROOT } from '../setup.mjs'
import { runtimePackages } from './components.mjs'
import { MANIFEST, output } from './tools.mjs'

const SHEBANG = /^#!.*/
const PAGES = ['README', 'CHANGELOG', 'ARCHITECTURE', 'CONTRIBUTING', 'SECURITY']
const DEPLOYED = ['systemd', 'prometheus', 'grafana'].map((name) => `deploy/${name}`)

/** Files in share, and the commands that print them. */
const SHELL_FILES = {
  'man/man1/quorate.1': ['manual'],
  'bash-completion/completions/quorate': ['completion', 'bash'],
  'zsh/site-functions/_quorate': ['completion', 'zsh'],
  'fish/vendor_completions.d/quorate.fish': ['completion', 'fish'],
}

export function copyProgram(folder, node) {
  const lib = join(folder, 'lib')
  copy(join(ROOT, 'deploy/archive/quorate'), join(folder, 'bin/quorate'))
  copy(node.path, join(lib, 'node'))
  for (const file of ['bin/quorate', 'lib/node']) chmodSync(join(folder, file), 0o755)
  // The program reads its version from here.
  const { name, version, license } = MANIFEST
  write(join(lib, 'package.json'), `${JSON.stringify({ name, version, license })}\n`)
  for (const path of ['dist/server', 'dist/package.json']) {
    copy(join(ROOT, path), join(lib, path), (file) => !/^\.cache|\.map$/.test(file))
  }
  // Only the launcher runs the entry point, and "env node" would name another Node.
  const entry = join(lib, 'dist/server/index.js')
  write(entry, readFileSync(entry, 'utf8').replace(SHEBANG, ''))
  chmodSync(entry, 0o644)
  for (const path of runtimePackages()) copyPackage(join(ROOT, path), join(lib, path), node.cpu)
  for (const path of [...PAGES.map((page) => `${page}.md`), 'LICENSE', 'docs', ...DEPLOYED]) {
    copy(join(ROOT, path), join(folder, path))
  }
}

export function addShellFiles(folder) {
  for (const [file, args] of Object.entries(SHELL_FILES)) {
    write(join(folder, 'share', file), output(join(folder, 'bin/quorate'), args))
  }
}

/** Copies the library code for this platform, without the package's own commands. */
function copyPackage(from, to, cpu) {
  const unused = new RegExp(
    `^(deps|test|types|browser|doc|vendor|musl_\\w+|node_modules|\\..*|prebuilds/(?!linux-${cpu}$)[^/]+)$|\\.musl\\.node$`,
  )
  copy(from, to, (file) => {
    if (unused.test(file)) return false
    const path = join(from, file)
    if (/\.c?js$/.test(file)) return !SHEBANG.test(readFileSync(path, 'latin1'))
    return /\.(json|node)$/.test(file) || statSync(path).isDirectory()
  })
}

/** `keeps` receives paths relative to `from`. */
export function copy(from, to, keeps = () => true) {
  const filter = (path) => keeps(relative(from, path))
  cpSync(from, to, { recursive: true, dereference: true, filter })
}

export function write(path, content) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}
