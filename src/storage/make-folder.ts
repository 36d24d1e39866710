/**
 * Creates a folder and its parents, accessible only to the owner. Node's recursive mkdir loops
 * forever when a parent exists but allows no children, as in /proc.
 */

import { lchown, mkdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'

import { isNotFound } from './failure.ts'
import type { Owner } from './ownership.ts'

/** Other processes may be creating the same folders. `owner` gets those that this call creates. */
export async function makeFolder(path: string, owner?: Owner): Promise<void> {
  try {
    await make(path, owner)
  } catch (error) {
    const parent = dirname(path)
    if (!isNotFound(error) || parent === path) throw error
    await makeFolder(parent, owner)
    await make(path, owner)
  }
}

async function make(path: string, owner: Owner | undefined): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 })
  } catch (error) {
    if (await isFolder(path)) return
    throw error
  }
  if (owner !== undefined) await lchown(path, owner.uid, owner.gid)
}

function isFolder(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  )
}
