/** The files below `deploy`, and what the program makes of the settings in them. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseAllDocuments } from 'yaml'
import { parseCommandLine, type Config } from '../../src/config/config.ts'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

export function readDeployed(name: string): string {
  return readFileSync(join(ROOT, 'deploy', name), 'utf8')
}

/** The documents of a YAML file; the test knows their shape. */
export function yamlOf<Shape>(name: string): Shape[] {
  return parseAllDocuments(readDeployed(name), { merge: true }).map((document) => {
    const [error] = document.errors
    if (error !== undefined) throw error
    return document.toJS() as Shape
  })
}

/** Throws when the server would not start with these variables, or would have a doubt. */
export function configOf(variables: Readonly<Record<string, string>>): Config {
  const parsed = parseCommandLine([], variables, () => Buffer.alloc(0))
  if (parsed.type !== 'run') throw new Error(JSON.stringify(parsed))
  if (parsed.warnings.length > 0) throw new Error(parsed.warnings.join('; '))
  return parsed.config
}

/** The members that a settings' initial cluster names, with their URLs. */
export function membersOf({ initialCluster }: Config): Readonly<Record<string, string>> {
  if (!initialCluster.ok) throw new Error(initialCluster.message)
  const { members } = initialCluster
  return Object.fromEntries(members.map(({ name, peerUrls }) => [name, peerUrls.join()]))
}
