/** Folders that take long to build, and are kept between runs. */

import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Child } from '../processes/child-process.ts'
import { CACHE } from './cache.ts'

export const BUILD_TIMEOUT_MS = 900_000

/** Only a finished folder gets the name. */
const BUILD_ONCE = `
folder=$1; shift
[ ! -e "$folder" ] || exit 0
rm -rf --one-file-system "$folder.part"
"$@" "$folder.part"
mv -T "$folder.part" "$folder"`

/** The command gets the folder to create as its last argument. Other callers wait for it. */
export async function cachedFolder(name: string, command: () => string[]): Promise<string> {
  const folder = join(CACHE, name)
  if (existsSync(folder)) return folder
  mkdirSync(CACHE, { recursive: true })
  await runBuild(['flock', `${folder}.lock`, 'sh', '-ec', BUILD_ONCE, 'sh', folder, ...command()])
  return folder
}

export async function runBuild(command: readonly string[]): Promise<void> {
  // `timeout` also ends the command's children.
  const child = new Child('timeout', [String((0.9 * BUILD_TIMEOUT_MS) / 1000), ...command])
  if ((await child.waitForExit(BUILD_TIMEOUT_MS)).code !== 0) throw new Error(child.tail())
}
