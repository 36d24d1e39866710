/**
 * Writes the package's types: only the declarations that its entry points reach.
 *
 *     dist/esm     for the entry points that are ES modules
 *     dist/cjs     for those that are CommonJS, as 'quorate' is even for import
 *
 * There are two copies because the nearest package.json decides a declaration's module kind, and
 * before 5.8 TypeScript does not let a CommonJS file require an ES module.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT } from './setup.mjs'

/** The compiler writes all declarations here (tsconfig.build.json) and reuses them next time. */
const DECLARATIONS = join(ROOT, 'node_modules', '.cache', 'quorate', 'types')
const RELATIVE_IMPORT = /(\bfrom |\bimport\()(['"])(\.[^'"]*)\.ts\2/g

export function writeTypes() {
  writeDeclarations(join(ROOT, 'dist'), ['embed', 'client', 'vitest'])
  // The program is an entry point too, and exports nothing.
  writeFileSync(join(ROOT, 'dist', 'server', 'index.d.ts'), 'export {}\n')
}

export function writeDeclarations(output, entries) {
  const texts = reachable(entries)
  for (const [name, type] of [
    ['esm', 'module'],
    ['cjs', 'commonjs'],
  ]) {
    const folder = join(output, name)
    for (const [file, text] of texts) {
      const path = join(folder, `${file}.d.ts`)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, text)
    }
    writeFileSync(join(folder, 'package.json'), `{ "type": "${type}" }\n`)
  }
}

/** Returns the declarations that `entries` reach, keyed by path without the extension. */
function reachable(entries) {
  const texts = new Map()
  const names = [...entries]
  for (const name of names) {
    if (texts.has(name)) continue
    const text = readFileSync(join(DECLARATIONS, `${name}.d.ts`), 'utf8')
    for (const [, , , path] of text.matchAll(RELATIVE_IMPORT)) {
      names.push(join(dirname(name), path))
    }
    texts.set(name, text.replace(RELATIVE_IMPORT, '$1$2$3.js$2'))
  }
  return texts
}
