/** Turns the keys of a folder into a nested object. */

import { reasonOf } from '../../base/reason.ts'
import { toText, type Bytes } from '../../transfer/byte-text.ts'
import type { FileEntry } from '../../transfer/file-keys.ts'
import { nested, type Nested } from '../../transfer/value-tree.ts'

/**
 * A value stays text, because only the program knows whether `1.10` is a number. A key named
 * `*.json` or `*.yaml` is parsed, and so is a JSON list or object, which `quorate apply` stores.
 */
export async function configValue(entries: readonly FileEntry[]): Promise<unknown> {
  const yaml = entries.some(({ key }) => /\.ya?ml$/i.test(key))
    ? await import('js-yaml')
    : undefined
  const convert = (name: string, node: Bytes | Nested): unknown => {
    if (typeof node !== 'string') {
      return Object.fromEntries(
        [...node].map(([key, inner]) => [toText(key) ?? key, convert(key, inner)]),
      )
    }
    const text = toText(node)
    if (text === undefined) return Buffer.from(node, 'latin1')
    const isNamed = /\.(?:json|ya?ml)$/i.test(name)
    if (!isNamed && !/^[[{]/.test(text)) return text
    try {
      if (!yaml || !/\.ya?ml$/i.test(name)) return JSON.parse(text.replace(/^\ufeff/, ''))
      return yaml.load(text, { schema: yaml.CORE_SCHEMA.withTags(yaml.mergeTag) })
    } catch (error) {
      if (isNamed)
        throw new Error(`${name}: ${reasonOf(error).split('\n', 1)[0]}`, { cause: error })
      return text
    }
  }
  return convert('', nested(entries))
}
