/**
 * The addresses of the Keys page: `key` with `edit`, `folder` with `from` or `sizes`, `new`, and
 * `q`.
 */

import { fromShown, NO_BYTES, shown, type Bytes } from '../bytes.ts'
import { linkTo, parameter, type Parameters } from '../route.ts'

export function selected(name: 'key' | 'folder' | 'from' | 'new'): Bytes | undefined {
  const text = parameter(name)
  return text === undefined ? undefined : fromShown(text)
}

/** Keeps the current search, so that its results stay beside the key. */
export function keyLink(key: Bytes): string {
  return linkTo('keys', { key: shown(key), ...currentSearch() })
}

export function editorLink(key: Bytes): string {
  return linkTo('keys', { key: shown(key), edit: '1', ...currentSearch() })
}

/** `from` is the first key of a later page. */
export function folderLink(folder: Bytes, from?: Bytes): string {
  return linkTo('keys', { folder: shown(folder) || undefined, from: from && shown(from) })
}

export function sizesLink(folder: Bytes): string {
  return linkTo('keys', { folder: shown(folder) || undefined, sizes: '1' })
}

export function newKeyLink(start: Bytes): string {
  return linkTo('keys', { new: shown(start) })
}

export function currentSearch(): Parameters {
  return { q: parameter('q'), values: parameter('values') }
}

export function follow(link: string): void {
  location.hash = link
}

/** Returns the folders that contain a key or folder, outermost first, as the server lists them. */
export function foldersAbove(name: Bytes): Bytes[] {
  const folders: Bytes[] = []
  let at = name.indexOf('/', 1)
  while (at !== -1 && at + 1 < name.length) {
    folders.push(name.slice(0, at + 1) as Bytes)
    at = name.indexOf('/', at + 2)
  }
  return folders
}

export function parentOf(name: Bytes): Bytes {
  return foldersAbove(name).at(-1) ?? NO_BYTES
}

/** A key that equals its folder keeps its full name, because it would have none. */
export function nameWithin(folder: Bytes, name: Bytes): string {
  return shown((name.slice(folder.length) || name) as Bytes)
}
