/**
 * Reads the JSON that other tools write. Each lists keys by their full names:
 *
 *     etcdctl get -w json     { "header": {…}, "kvs": [{ "key": BASE64, "value": BASE64 }] }
 *     consul kv export        [{ "key": TEXT, "flags": 0, "value": BASE64 }]
 *     the console             [{ "key": TEXT, "value": TEXT }], or "base64" in place of "value"
 */

import { fromShown, toText, type Bytes } from './byte-text.ts'
import { binaryOf, FileError, FileKeys } from './file-keys.ts'
import { TreeWalk, type Tree } from './value-tree.ts'

type Fields = (name: string) => Tree | undefined

/**
 * The files of 0.3.0's console include keys with a lease. A lock's key ends in its lease's id, in hex or in
 * decimal, and would block that lock forever if it came back without the lease.
 */
const LOCK_KEY = /\/(?:[\da-f]{13,16}|\d{17,19})$/

/** Returns undefined for a file of nested settings. */
export function keysOfDump(root: Tree): FileKeys | undefined {
  const keys = new FileKeys()
  keys.isAbsolute = true
  if (root.type === 'list') {
    for (const item of root.items) addListed(keys, fieldsOf(item), item.line)
    return keys
  }
  const response = fieldsOf(root)
  const header = fieldsOf(response('header'))
  if (!isLiteral(header('revision')) || header('cluster_id') === undefined) return undefined
  if (response('more') !== undefined) {
    throw new FileError('this response has only some of the keys; get them without --limit')
  }
  const records = response('kvs')
  for (const record of records?.type === 'list' ? records.items : []) {
    const [field, { line }] = [fieldsOf(record), record]
    const key = binaryOf(stringOf(field, 'key', line), line)
    if (field('lease') !== undefined) keys.leased.push(key)
    else keys.add(key, binaryOf(field('value') ? stringOf(field, 'value', line) : '', line), line)
  }
  return keys
}

function addListed(keys: FileKeys, field: Fields, line: number): void {
  const name = stringOf(field, 'key', line)
  if (field('flags') !== undefined) {
    const value = binaryOf(stringOf(field, 'value', line), line)
    // Consul's UI stores an empty key for each folder.
    if (value !== '' || !name.endsWith('/')) keys.add(name, value, line)
    return
  }
  const key = fromShown(toText(name) ?? '')
  const isBinary = field('value') === undefined && field('base64') !== undefined
  const value = stringOf(field, isBinary ? 'base64' : 'value', line)
  if (LOCK_KEY.test(key)) keys.leased.push(key)
  else keys.add(key, isBinary ? binaryOf(value, line) : value, line)
}

function fieldsOf(node: Tree | undefined): Fields {
  const fields = node?.type === 'map' ? new TreeWalk().fieldsOf(node) : undefined
  return (name) => fields?.get(name as Bytes)?.[0]
}

function stringOf(field: Fields, name: string, line: number): Bytes {
  const node = field(name)
  if (node?.type === 'scalar' && !node.isPlain) return node.value
  throw new FileError(`each item of a list of keys needs a string "${name}"`, line)
}

function isLiteral(node: Tree | undefined): boolean {
  return node?.type === 'scalar' && node.isPlain
}
