/** Merges the keys of several folders. */

import { byKey, type FileEntry } from '../../transfer/file-keys.ts'

/** Returns the keys in order. A later layer's key replaces the same key, as in `quorate export`. */
export function mergeLayers(layers: readonly (readonly FileEntry[])[]): readonly FileEntry[] {
  const latest = new Map(layers.flat().map((entry) => [entry.key, entry]))
  return [...latest.values()].sort(byKey)
}
