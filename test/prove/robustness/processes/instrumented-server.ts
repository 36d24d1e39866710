/** Copies the built server, and appends lines that pass some of its classes to member-hooks.ts. */

import { appendFileSync, cpSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { serverCommand } from '../../../support/programs/programs.ts'
import { HOOKED_CLASSES, HOOKS_FILE } from './member-hooks.ts'

/**
 * Returns the command that starts the copy. `folder` must be inside the project, for its packages.
 */
export function instrumentedServer(folder: string): string[] {
  const [node, entry] = serverCommand()
  if (entry === undefined) throw new Error(`${node} is not a build of this server`)
  const copy = join(folder, 'dist/server')
  cpSync(dirname(entry), copy, { recursive: true, filter: (path) => !/\.(map|cache)$/.test(path) })
  for (const file of ['package.json', 'dist/package.json']) cpSync(file, join(folder, file))
  const append = (path: string, call: string): void =>
    appendFileSync(path, `\nrequire(${JSON.stringify(HOOKS_FILE)}).${call};\n`)
  const scripts = readdirSync(copy)
    .filter((name) => name.endsWith('.js'))
    .map((name) => ({ path: join(copy, name), source: readFileSync(join(copy, name), 'utf8') }))
  for (const name of HOOKED_CLASSES) {
    const script = scripts.find(({ source }) => source.includes(`\nvar ${name} = class `))
    if (script === undefined) throw new Error(`the build has no class ${name}`)
    append(script.path, `hookClass('${name}', ${name}.prototype)`)
  }
  append(join(copy, 'index.js'), 'serveFailpoints()')
  return [node, join(copy, 'index.js'), '--log-format=json']
}
