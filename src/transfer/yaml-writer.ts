/**
 * Writes keys as YAML. The library takes several hundred bytes for each key that it is given, so a
 * large folder goes to it in parts, which are then indented and joined.
 */

import * as yaml from 'js-yaml'
import { toArray, toText, type Bytes } from './byte-text.ts'
import { BYTES_MAX, tooLarge, type FileEntry, type FileWriteOptions } from './file-keys.ts'
import { IN_NAME } from './odd-spaces.ts'
import { EMPTY_MAP, nested, NULL_WORD, type Nested } from './value-tree.ts'

const SCHEMA = yaml.FAILSAFE_SCHEMA.withTags(yaml.realMapTag, yaml.binaryTag, yaml.mergeTag)
const PART_KEYS = 1000
/** The library ends the document after a text that keeps its last line breaks. */
const DOCUMENT_END = /(?<=\n)\.\.\.\n$/
const LINE_START = /(?<=^|\n)(?!\n|$)/g

export function writeYaml(
  entries: readonly FileEntry[],
  { isVerbatim = false }: FileWriteOptions = {},
  partKeys = PART_KEYS,
): string {
  const root = nested(entries, isVerbatim)
  if (entries.length <= partKeys) return dump(root, isVerbatim)
  const texts: string[] = []
  let length = 0
  const add = (text: string, indent: string): void => {
    const indented = text.replace(DOCUMENT_END, '').replace(LINE_START, indent)
    if ((length += indented.length) > BYTES_MAX) throw tooLarge()
    texts.push(indented)
  }
  const addMap = (map: Nested, indent: string): void => {
    for (const [part, keys] of partsOf(map, partKeys)) {
      const [name, inner] = [...part][0] ?? []
      if (keys > partKeys && name !== undefined && typeof inner === 'object') {
        add(dump(new Map([[name, new Map()]]), isVerbatim).replace(/ \{\}\n$/, '\n'), indent)
        addMap(inner, `${indent}  `)
      } else add(dump(part, isVerbatim), indent)
    }
  }
  addMap(root, '')
  return texts.join('')
}

/** Yields runs of fields with their number of keys. A field with over `max` stands alone. */
function* partsOf(map: Nested, max: number): Generator<[Nested, number], void> {
  let part: Nested = new Map()
  let keys = 0
  for (const [name, value] of map) {
    const count = countKeys(value, max + 1)
    if (keys > 0 && keys + count > max) {
      yield [part, keys]
      part = new Map()
      keys = 0
    }
    part.set(name, value)
    keys += count
  }
  yield [part, keys]
}

/** Stops counting at `max`. */
function countKeys(node: Bytes | Nested, max: number): number {
  if (typeof node === 'string') return 1
  let count = 0
  for (const value of node.values()) if ((count += countKeys(value, max - count)) >= max) break
  return count
}

function dump(map: Nested, isVerbatim: boolean): string {
  const dumpable = (node: Bytes | Nested): unknown =>
    typeof node === 'string'
      ? (toText(node) ?? toArray(node))
      : new Map(
          [...node].map(([name, value]) => [
            dumpable(name),
            dumpable(value === EMPTY_MAP && !isVerbatim ? new Map() : value),
          ]),
        )
  const options = { schema: SCHEMA, lineWidth: -1, noRefs: true, transform: quoteOddTexts }
  try {
    return yaml.dump(dumpable(map), { ...options, maxOutputLength: BYTES_MAX })
  } catch (error) {
    const isLong = error instanceof yaml.YAMLException && error.reason.includes('maxOutputLength')
    throw isLong ? tooLarge() : error
  }
}

function quoteOddTexts(documents: yaml.Document[]): void {
  yaml.visit(documents, (node) => {
    for (const { key, value } of node.kind === 'mapping' ? node.items : []) {
      if (key.kind === 'scalar' && IN_NAME.test(key.value))
        key.style = yaml.SCALAR_STYLE.DOUBLE_QUOTED
      if (value.kind === 'scalar' && NULL_WORD.test(value.value))
        value.style = yaml.SCALAR_STYLE.DOUBLE_QUOTED
    }
  })
}
