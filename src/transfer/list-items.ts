/** Splits a list, which is stored as one key with JSON, for programs that need a key per item. */

import { toText, type Bytes } from './byte-text.ts'
import { FileError, type FileEntry } from './file-keys.ts'
import { treeOfJson } from './json-format.ts'
import { EMPTY_MAP, TreeWalk, type Tree } from './value-tree.ts'

export const EMPTY_LIST = '[]' as Bytes

/**
 * Returns the values inside a list, or undefined if the entry holds none. `index` spells an item's
 * place, and a map's names follow a slash. Empty lists and maps stay values, and null is empty.
 */
export function itemsOf(
  { key, value }: FileEntry,
  index: (at: number) => string,
): FileEntry[] | undefined {
  const list = listOf(value)
  if (list === undefined) return undefined
  const walk = new TreeWalk()
  const visit = (path: string, node: Tree): FileEntry[] => {
    const entry = (text: string): FileEntry[] => [{ key: path as Bytes, value: text as Bytes }]
    if (node.type === 'scalar')
      return entry(node.isPlain && node.value === 'null' ? '' : node.value)
    if (node.items.length === 0) return entry(node.type === 'list' ? EMPTY_LIST : EMPTY_MAP)
    if (node.type === 'list') return node.items.flatMap((item, at) => visit(path + index(at), item))
    return [...walk.fieldsOf(node)].flatMap(([name, [field]]) => visit(`${path}/${name}`, field))
  }
  return visit(key, list)
}

/** A log pattern such as `[%d] %m` only starts like a list. */
export function listOf(value: Bytes): Tree | undefined {
  try {
    return value.startsWith('[') ? treeOfJson(toText(value) ?? '') : undefined
  } catch (error) {
    if (error instanceof FileError) return undefined
    throw error
  }
}
