/** Turns the keys of a folder into a nested object. */

import { toText, type Bytes } from '../../transfer/byte-text.ts'
import type { FileEntry } from '../../transfer/file-keys.ts'
import { namedSyntax, syntaxInFolder } from '../../transfer/value-syntax.ts'
import { nested, type Nested } from '../../transfer/value-tree.ts'

export interface ParsedConfig {
  readonly value: unknown
  /** The keys that are named like documents, each with the reason if it does not parse. */
  readonly documents: ReadonlyMap<string, string | undefined>
}

/**
 * A value stays text, because only the program knows whether `1.10` is a number. A key named
 * `*.json` or `*.yaml` is parsed, and so is a JSON list or object, which `quorate apply` stores.
 */
export async function configValue(entries: readonly FileEntry[]): Promise<ParsedConfig> {
  const yaml = entries.some(({ key }) => namedSyntax(key) === 'yaml')
    ? await import('../../transfer/yaml-document.ts')
    : undefined
  const documents = new Map<string, string | undefined>()
  const failures: [path: string, text: string, error: unknown][] = []
  const parse = (path: string, text: string): unknown => {
    if (!yaml || namedSyntax(path) !== 'yaml') return JSON.parse(text.replace(/^\ufeff/, ''))
    return yaml.parseYamlDocument(text)
  }
  const valueOf = (path: string, bytes: Bytes): unknown => {
    const text = toText(bytes)
    if (text === undefined) return Buffer.from(bytes, 'latin1')
    const isNamed = namedSyntax(path) !== undefined
    if (syntaxInFolder(path, text) === undefined) return text
    try {
      const value = parse(path, text)
      if (isNamed) documents.set(path, undefined)
      return value
    } catch (error) {
      if (isNamed) failures.push([path, text, error])
      return text
    }
  }
  const objectOf = (folder: string, node: Nested): unknown => {
    const fields = [...node].map(([key, inner]) => {
      const name = toText(key) ?? key
      const path = folder + name
      return [name, typeof inner === 'string' ? valueOf(path, inner) : objectOf(`${path}/`, inner)]
    })
    return Object.fromEntries(fields)
  }
  const value = objectOf('', nested(entries))
  for (const [path, text, error] of failures) {
    const { jsonProblem, yamlProblem } = await import('./syntax-problems.ts')
    documents.set(path, namedSyntax(path) === 'json' ? jsonProblem(text) : yamlProblem(error))
  }
  return { value, documents }
}
