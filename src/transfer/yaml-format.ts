/** YAML. It holds any key and value: those that are not UTF-8 get the tag `!!binary`. */

import * as yaml from 'js-yaml'
import { toArray, toText, type Bytes } from './byte-text.ts'
import {
  binaryOf,
  bytesOf,
  DEPTH_MAX,
  FileError,
  tooLarge,
  type FileEntry,
  type FileKeys,
} from './file-keys.ts'
import { lineFinder } from './file-text.ts'
import { keysOfTree, nested, NODES_MAX, TreeBuilder, type Nested, type Tree } from './value-tree.ts'

const { EVENT_ID } = yaml
/** These tags change nothing, because every value is stored as it was typed. */
const NEUTRAL_TAG = /^(?:!|!!(?:str|int|float|bool|null|timestamp|map|seq))?$/
const SCHEMA = yaml.FAILSAFE_SCHEMA.withTags(yaml.realMapTag, yaml.binaryTag, yaml.mergeTag)

export function readYaml(text: string): FileKeys {
  const documents = treesOf(text).filter((root) => root.type !== 'scalar' || root.value !== '')
  const [root, second] = documents
  if (second !== undefined) throw new FileError('the file must have one document', second.line)
  return keysOfTree(root)
}

export function writeYaml(entries: readonly FileEntry[]): string {
  const dumpable = (node: Bytes | Nested): unknown =>
    typeof node === 'string'
      ? (toText(node) ?? toArray(node))
      : new Map([...node].map(([name, value]) => [dumpable(name), dumpable(value)]))
  return yaml.dump(dumpable(nested(entries)), { schema: SCHEMA, lineWidth: -1, noRefs: true })
}

function treesOf(text: string): readonly Tree[] {
  const builder = new TreeBuilder()
  const anchors = new Map<string, Tree>()
  const lineAt = lineFinder(text)
  for (const event of eventsOf(text)) {
    if (event.type === EVENT_ID.POP) builder.close()
    if (event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT) continue
    const anchor = text.slice(event.anchorStart, event.anchorEnd)
    if (event.type === EVENT_ID.ALIAS) {
      const node = anchors.get(anchor)
      if (node === undefined) throw new FileError(`no anchor &${anchor}`, lineAt(event.anchorStart))
      builder.add(node)
      continue
    }
    const line = lineAt(event.type === EVENT_ID.SCALAR ? event.valueStart : event.start)
    const tag = text.slice(event.tagStart, event.tagEnd)
    if (!NEUTRAL_TAG.test(tag) && tag !== '!!binary') {
      throw new FileError(`the tag ${tag} is unknown; quote a value that starts with "!"`, line)
    }
    let node: Tree
    if (event.type === EVENT_ID.SCALAR) {
      const typed = yaml.getScalarValue(text, event)
      const value = tag === '!!binary' ? binaryOf(typed, line) : bytesOf(typed, line)
      const isPlain = event.style === yaml.SCALAR_STYLE.PLAIN && tag === ''
      builder.add((node = { type: 'scalar', value, isPlain, line }))
    } else {
      node = builder.open(event.type === EVENT_ID.MAPPING ? 'map' : 'list', line)
    }
    if (anchor !== '') anchors.set(anchor, node)
  }
  return builder.roots
}

function eventsOf(text: string): readonly yaml.Event[] {
  // The parser holds all its events at once, and each needs one of these characters.
  let separators = 0
  for (const separator = /[\n,:[{]|- /g; separator.test(text);) {
    if (++separators > NODES_MAX) throw tooLarge()
  }
  try {
    return yaml.parseEvents(text, { maxDepth: 2 * DEPTH_MAX })
  } catch (error) {
    if (!(error instanceof yaml.YAMLException)) throw error
    throw new FileError(error.reason, error.mark && error.mark.line + 1)
  }
}
