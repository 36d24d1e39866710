/**
 * Assembles the package `quorate-client` in dist, from the files of the module 'quorate/client'.
 */

import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeInventory } from './sbom.mjs'
import { ROOT } from './setup.mjs'
import { writeDeclarations } from './types.mjs'

const FOLDER = join(ROOT, 'dist', 'quorate-client')
/** The README cannot link to the other pages, which are in the server's package. */
const LINK_TO_OTHER_PAGE = /\[([^\]]+)\]\([\w/-]+\.md[^)]*\)/g

/** `packages` are the folders of the packages in the client's bundle. */
export function writeClientPackage(packages) {
  mkdirSync(FOLDER, { recursive: true })
  writeDeclarations(FOLDER, ['client'])
  for (const name of ['client.js', 'client.mjs'])
    copyFileSync(join(ROOT, 'dist', name), join(FOLDER, name))
  copyFileSync(join(ROOT, 'LICENSE'), join(FOLDER, 'LICENSE'))
  const page = readFileSync(join(ROOT, 'docs', 'node.md'), 'utf8')
  const readme = page.replace(/^# .*/, '# quorate-client').replace(LINK_TO_OTHER_PAGE, '$1')
  writeFileSync(join(FOLDER, 'README.md'), readme)
  writeInventory(FOLDER, 'quorate-client', packages)
  writeFileSync(join(FOLDER, 'package.json'), `${JSON.stringify(manifest(), null, 2)}\n`)
}

function manifest() {
  const server = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const { version, license, engines, repository, homepage, bugs } = server
  return {
    name: 'quorate-client',
    description: 'A client for etcd and Quorate: keys, watches, leases, locks and elections',
    keywords: ['etcd', 'etcd3', 'client', 'lock', 'leader-election', 'service-discovery'],
    version,
    license,
    engines,
    repository,
    homepage,
    bugs,
    type: 'commonjs',
    sideEffects: false,
    main: './client.js',
    types: './cjs/client.d.ts',
    exports: {
      '.': {
        import: { types: './esm/client.d.ts', default: './client.mjs' },
        require: { types: './cjs/client.d.ts', default: './client.js' },
      },
      './package.json': './package.json',
    },
  }
}
