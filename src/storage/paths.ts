/** Inspects paths that may not exist. Any other error, such as a denied read, is thrown. */

import { readdir, readFile, realpath, stat } from 'node:fs/promises'
import type { Stats } from 'node:fs'
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'

export function namesIn(folder: string): Promise<string[] | undefined> {
  return readdir(folder).catch(unlessAbsent)
}

export function readIfPresent(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch(unlessAbsent)
}

export function statOf(path: string): Promise<Stats | undefined> {
  return stat(path).catch(unlessAbsent)
}

/** Resolves the links in the part of the path that exists. */
export async function realPathOf(path: string): Promise<string> {
  const real = await realpath(path).catch(unlessAbsent)
  const parent = dirname(resolve(path))
  if (real !== undefined || parent === resolve(path)) return real ?? parent
  return join(await realPathOf(parent), basename(path))
}

/** Whether both exist and are one folder, whatever links or mounts lead to it. */
export async function isSameFolder(a: string, b: string): Promise<boolean> {
  const [one, other] = await Promise.all(
    [a, b].map((path) => stat(path, { bigint: true }).catch(unlessAbsent)),
  )
  return one !== undefined && one.dev === other?.dev && one.ino === other.ino
}

/** Whether `path` is `folder` or lies below it. Links are not resolved. */
export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

export function unlessAbsent(error: NodeJS.ErrnoException): undefined {
  if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined
  throw error
}
