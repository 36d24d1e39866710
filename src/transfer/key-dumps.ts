/**
 * Reads the JSON that other tools write. Each lists keys by their full names:
 *
 *     etcdctl get -w json     { "header": {…}, "kvs": [{ "key": BASE64, "value": BASE64 }] }
 *     consul kv export        [{ "key": TEXT, "flags": 0, "value": BASE64 }]
 *     the console             [{ "key": TEXT, "value": TEXT }], or "base64" in place of "value"
 */

import { fromShown, toText, type Bytes } from './byte-text.ts'
import { binaryOf, FileError, FileKeys, type FileReadOptions } from './file-keys.ts'
import { TreeWalk, type Tree } from './value-tree.ts'

type Fields = (name: string) => Tree | undefined

/**
 * The files of 0.3.0's console include keys with a lease. A lock's key ends in its lease's id, in hex or in
 * decimal, and would block that lock forever if it came back without the lease.
 */
const LOCK_KEY = /\/(?:[\da-f]{13,16}|\d{17,19})$/

/** A timestamp or an order number has no letters, and a lock has no value. */
const HEX_ENDING = /[a-f]\d{0,15}$/
const BASE64 = /^[A-Za-z\d+/]*={0,2}$/

/** Recognizes the console's own file by its exact layout. */
export function isConsoleExport(text: string): boolean {
  return text.startsWith('[\n  {"key":"') && text.endsWith('"}\n]\n')
}

/** Returns undefined for a file of nested settings. */
export function keysOfDump(root: Tree, options: FileReadOptions): FileKeys | undefined {
  const keys = new FileKeys()
  keys.isAbsolute = true
  if (root.type === 'list') {
    if (options.listValues === undefined) checkNotEncoded(root.items)
    for (const item of root.items) addListed(keys, item, options)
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
    const field = fieldsOf(record)
    const { line } = record
    const key = binaryOf(stringOf(field, 'key', line), line)
    if (field('lease') !== undefined) keys.leased.push(key)
    else keys.add(key, binaryOf(field('value') ? stringOf(field, 'value', line) : '', line), line)
  }
  return keys
}

/** Throws if the items without `flags` may be Consul's all the same. */
function checkNotEncoded(items: readonly Tree[]): void {
  if (items.some((item) => fieldsOf(item)('base64'))) return
  const unmarked = items.filter((item) => fieldsOf(item)('flags') === undefined)
  const values = unmarked.map((item) => stringOf(fieldsOf(item), 'value', item.line))
  const areValid = values.every((value) => value.length % 4 === 0 && BASE64.test(value))
  if (!areValid || !values.some(looksEncoded)) return
  throw new FileError(
    'the values without "flags" may be base64; add --format consul to decode them, or --format json to keep them',
  )
}

/** Words such as `true` and `8080` are valid base64 too, but they decode to no text. */
function looksEncoded(base64: string): boolean {
  if (base64.endsWith('=')) return true
  const text = toText(atob(base64) as Bytes) ?? ''
  return text !== '' && !/[^\P{C}\s]/u.test(text)
}

function addListed(keys: FileKeys, item: Tree, { listValues, lockKeys }: FileReadOptions): void {
  const field = fieldsOf(item)
  const { line } = item
  const name = stringOf(field, 'key', line)
  if (listValues === 'base64' || field('flags') !== undefined) {
    const value = binaryOf(stringOf(field, 'value', line), line)
    // Consul's UI stores an empty key for each folder.
    if (value !== '' || !name.endsWith('/')) keys.add(name, value, line)
    return
  }
  const key = fromShown(toText(name) ?? '')
  const isBinary = field('value') === undefined && field('base64') !== undefined
  const value = stringOf(field, isBinary ? 'base64' : 'value', line)
  if (lockKeys === 'write' || !LOCK_KEY.test(key)) {
    return keys.add(key, isBinary ? binaryOf(value, line) : value, line)
  }
  keys.leased.push(key)
  const isCertain = value === '' && HEX_ENDING.test(key)
  if (lockKeys === undefined && !isCertain) keys.doubtful.push(key)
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
