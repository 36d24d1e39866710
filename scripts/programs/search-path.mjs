/** Finds programs in PATH, and adds the installed ones to it. */

import { accessSync, constants, existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { PACKAGES } from './list.mjs'

/** Root's is outside its home, because some tests run these programs as another user. */
const DEFAULT_CACHE = process.getuid?.() === 0 ? '/var/cache' : join(homedir(), '.cache')
/** All clones share it. test/support/programs/cache.ts names the same folder. */
export const CACHE = join(process.env.XDG_CACHE_HOME || DEFAULT_CACHE, 'quorate-tests')

export function folderOf({ from, name }) {
  return join(CACHE, from, name.replace(/[^\w.]+/g, '-'))
}

/**
 * Returns the folder of links to a package's listed programs. Its own `bin` may also have openssl
 * and others, which must not hide the system's. The folder exists once the package is complete.
 */
export function linksOf(entry) {
  return join(folderOf(entry), 'listed')
}

/** Adds the packages that are installed already. The user's own programs come first. */
export function appendInstalled() {
  process.env.PATH = [process.env.PATH, ...PACKAGES.map(linksOf).filter(existsSync)].join(delimiter)
}

export function prepend(entry) {
  process.env.PATH = [linksOf(entry), process.env.PATH].join(delimiter)
}

export function inPath(name) {
  return allInPath(name).length > 0
}

export function allInPath(name) {
  const folders = (process.env.PATH ?? '').split(delimiter)
  return folders.map((folder) => join(folder, name)).filter(isExecutable)
}

function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
