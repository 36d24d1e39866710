/**
 * Creates a folder and its parents, accessible only to the owner. Node's recursive mkdir loops
 * forever when a parent exists but allows no children, as in /proc.
 */

import { mkdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'

import { isNotFound } from './failure.ts'

export async function makeFolder(path: string): Promise<void> {
  try {
    await make(path)
  } catch (error) {
    const parent = dirname(path)
    if (!isNotFound(error) || (await exists(parent))) throw error
    await makeFolder(parent)
    await make(path)
  }
}

async function make(path: string): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 })
  } catch (error) {
    if (!(await isFolder(path))) throw error
  }
}

function isFolder(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  )
}

function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  )
}
