/** Runs Java sources with jetcd, etcd's Java client, or with the libraries of another pom.xml. */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cachedFolder } from '../support/programs/cached-folder.ts'
import { findProgram, programOf } from '../support/programs/programs.ts'

export const MAVEN = findProgram('mvn')

const POM = fileURLToPath(new URL('./java/pom.xml', import.meta.url))
/** `cachedFolder` appends the folder. */
const FETCH = '"$0" -q -B -f "$1" dependency:copy-dependencies "-DoutputDirectory=$2"'

/** Returns the command that runs a source file. The first caller fetches the libraries. */
export async function javaCommand(source: string, pom = POM): Promise<[string, ...string[]]> {
  const name = `maven-${createHash('sha1').update(readFileSync(pom)).digest('hex')}`
  const libraries = await cachedFolder(name, () => ['sh', '-c', FETCH, programOf(MAVEN).path, pom])
  // The optimizing compiler would take more time than these short programs.
  return ['java', '-XX:TieredStopAtLevel=1', '-cp', join(libraries, '*'), source]
}
