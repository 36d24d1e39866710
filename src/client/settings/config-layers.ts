/** Merges the keys of several folders. */

import type { FileEntry } from '../../transfer/file-keys.ts'

/**
 * Returns the keys in order. A later layer's key replaces the same key, and also a folder of that
 * name or a value in the place of one of its folders, because an object cannot have both.
 */
export function mergeLayers(layers: readonly (readonly FileEntry[])[]): readonly FileEntry[] {
  return layers.reduce((earlier, later) => {
    const keys = new Set<string>(later.map(({ key }) => key))
    const folders = new Set(later.flatMap(({ key }) => foldersAbove(key)))
    const isReplaced = (key: string): boolean =>
      keys.has(key) || folders.has(key) || foldersAbove(key).some((folder) => keys.has(folder))
    const kept = earlier.filter(({ key }) => !isReplaced(key))
    return [...kept, ...later].sort((a, b) => (a.key < b.key ? -1 : 1))
  })
}

function foldersAbove(key: string): string[] {
  return [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index))
}
