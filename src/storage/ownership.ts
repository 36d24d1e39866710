/** Gives the files that root restores to the user who will run the server on them. */

import { lchown, readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'

import { statOf } from './paths.ts'

export interface Owner {
  readonly uid: number
  readonly gid: number
}

/** Returns the owner of the nearest existing folder, if we are root and that owner is not. */
export async function ownerFor(path: string): Promise<Owner | undefined> {
  if (process.geteuid?.() !== 0) return undefined
  const found = await statOf(path)
  if (found === undefined) return ownerFor(dirname(path))
  return found.uid === 0 ? undefined : found
}

/** Follows no link. Each folder comes after its contents, so its new owner cannot swap them. */
export async function giveTree(folder: string, owner: Owner): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    await (entry.isDirectory() ? giveTree(path, owner) : lchown(path, owner.uid, owner.gid))
  }
  await lchown(folder, owner.uid, owner.gid)
}
