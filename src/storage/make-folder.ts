/**
 * Creates a folder and its parents, accessible only to the owner. Node's recursive mkdir loops
 * forever when a parent exists but allows no children, as in /proc.
 */

import type { Stats } from 'node:fs'
import { lchown, mkdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'

import { isNotFound } from './failure.ts'
import type { Owner } from './ownership.ts'

export interface FolderCalls {
  lchown(path: string, uid: number, gid: number): Promise<void>
  mkdir(path: string, options: { readonly mode: number }): Promise<unknown>
  stat(path: string): Promise<Stats>
}

const CALLS: FolderCalls = { lchown, mkdir, stat }

/** Other processes may be creating the same folders. `owner` gets those that this call creates. */
export async function makeFolder(path: string, owner?: Owner, calls = CALLS): Promise<void> {
  try {
    await make(path, owner, calls)
  } catch (error) {
    const parent = dirname(path)
    if (!isNotFound(error) || parent === path) throw error
    await makeFolder(parent, owner, calls)
    await make(path, owner, calls)
  }
}

async function make(path: string, owner: Owner | undefined, calls: FolderCalls): Promise<void> {
  try {
    await calls.mkdir(path, { mode: 0o700 })
  } catch (error) {
    if (await isFolder(path, calls)) return
    throw error
  }
  if (owner !== undefined) await calls.lchown(path, owner.uid, owner.gid)
}

function isFolder(path: string, calls: FolderCalls): Promise<boolean> {
  return calls.stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  )
}
