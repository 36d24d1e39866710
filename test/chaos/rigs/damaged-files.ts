/** Damages one file of a stopped member. */

import { readFile, rm, writeFile } from 'node:fs/promises'
import { relative } from 'node:path'
import type { SeededRandom } from '../../support/seeded-random.ts'
import { damaged } from './damaged-stores.ts'
import { filesBelow } from './volumes.ts'

export interface DamagedFile {
  /** A human-readable description. */
  readonly what: string
  /** Restores the file. The process must not have changed the data directory. */
  putBack(): Promise<void>
}

/**
 * Nothing reads LevelDB's lock and info logs, or the placeholders for etcd's scripts. The files in
 * `links` are hard links to other files, and a start removes them.
 */
const UNUSED_FILES = /\/(LOCK|LOG|LOG\.old|links\/[^/]+|README|quorate\.wal)$/

/**
 * The errors for a damaged file. A flipped bit can turn the format's number into another version's.
 */
export const DAMAGE_ERROR = /(is|are) (corrupt|missing)|belongs to another version/

/** Picks a random file, and flips a bit in it, truncates it, or removes it. */
export async function damageOne(directory: string, draws: SeededRandom): Promise<DamagedFile> {
  const files = (await filesBelow(directory)).filter((file) => !UNUSED_FILES.test(file))
  const contents = new Map<string, Buffer>()
  for (const file of files) contents.set(file, await readFile(file))
  const full = files.filter((file) => (contents.get(file)?.length ?? 0) > 0)
  const file = draws.pick(full)
  const content = contents.get(file) ?? Buffer.alloc(0)
  const name = relative(directory, file)
  const how = draws.weighted({ flip: 6, cut: 3, remove: 1 })
  let what = `${name} is removed`
  if (how === 'remove') {
    await rm(file)
  } else if (how === 'cut') {
    const length = draws.below(content.length)
    what = `${name} is cut to ${length} of ${content.length} bytes`
    await writeFile(file, damaged(content, { name, type: 'cut', length }))
  } else {
    const bit = draws.below(content.length * 8)
    what = `bit ${bit & 7} of byte ${bit >> 3} of ${content.length} in ${name} is flipped`
    await writeFile(file, damaged(content, { name, type: 'flip', bit }))
  }
  return { what, putBack: async () => await putBack(directory, contents) }
}

/** Restores all files, since LevelDB may have opened one store before it refused the other. */
async function putBack(directory: string, contents: ReadonlyMap<string, Buffer>): Promise<void> {
  for (const file of await filesBelow(directory)) {
    if (!contents.has(file) && !UNUSED_FILES.test(file)) await rm(file)
  }
  for (const [file, content] of contents) await writeFile(file, content)
}
