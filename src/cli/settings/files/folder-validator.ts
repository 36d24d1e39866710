/**
 * Checks a folder's keys as one nested object. Stored values have no types, so each starts as the
 * data that it spells, and becomes text where the schema asks for text.
 */

import { runInNewContext } from 'node:vm'
import type { ErrorObject, ValidateFunction } from 'ajv'
import { compileSchema } from '../../../server/services/settings/schema-compiler.ts'
import { asksForText, errorText } from '../../../server/services/settings/schema-errors.ts'
import { parseDocument } from '../../../server/services/settings/value-data.ts'
import { toText } from '../../../transfer/byte-text.ts'
import type { FileEntry } from '../../../transfer/file-keys.ts'
import { literalOf, syntaxInFolder } from '../../../transfer/value-syntax.ts'
import { nested, NULL_WORD, type Nested } from '../../../transfer/value-tree.ts'

/** A validator can take exponential time, for example over nested `anyOf`. */
const TIME_LIMIT_MS = 60_000
const MESSAGE_LENGTH = 300

/** A key's place in the object. */
interface Leaf {
  readonly parent: Record<string, unknown>
  readonly name: string
  readonly text: string
}

export class FolderValidator {
  readonly warnings: readonly string[]
  readonly mistakes: readonly string[]
  readonly #validate: ValidateFunction

  /** Throws if the schema is invalid. */
  constructor(schema: string) {
    const { validate, warnings, mistakes } = compileSchema(schema, true)
    this.mistakes = mistakes
    this.#validate = validate
    this.warnings = warnings
  }

  /**
   * Takes entries in key order, by their names below the folder. Returns a sentence for each error.
   */
  problemsOf(entries: readonly FileEntry[], timeLimitMs = TIME_LIMIT_MS): string[] {
    const check = (): readonly ErrorObject[] => this.#errorsOf(entries)
    try {
      // Only a script's timeout can interrupt synchronous code.
      const errors = runInNewContext(
        'check()',
        { check },
        { timeout: timeLimitMs },
      ) as ErrorObject[]
      return errors.map((error) => errorText(error, 'the folder').slice(0, MESSAGE_LENGTH))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error
      throw new Error(`checking a folder took over ${timeLimitMs / 1000} s; simplify its schema`)
    }
  }

  /** Each leaf changes at most once, so the loop ends. */
  #errorsOf(entries: readonly FileEntry[]): readonly ErrorObject[] {
    const leaves = new Map<string, Leaf>()
    const root = objectOf(nested(entries), '', leaves)
    while (!this.#validate(root)) {
      const errors = this.#validate.errors ?? []
      const unchanged = leaves.size
      for (const error of errors) {
        const leaf = leaves.get(error.instancePath)
        if (leaf !== undefined && reread(leaf, error)) leaves.delete(error.instancePath)
      }
      if (leaves.size === unchanged) return errors
    }
    return []
  }
}

/** Fills `leaves`, by the JSON Pointers that errors use. */
function objectOf(folder: Nested, pointer: string, leaves: Map<string, Leaf>): object {
  const parent: Record<string, unknown> = {}
  for (const [key, node] of folder) {
    const name = toText(key) ?? key
    const path = `${pointer}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`
    // An assignment would lose a key named `__proto__`.
    Object.defineProperty(parent, name, { enumerable: true, writable: true })
    if (typeof node === 'string') {
      const text = toText(node) ?? node
      parent[name] = dataOf(name, text)
      leaves.set(path, { parent, name, text })
    } else parent[name] = objectOf(node, path, leaves)
  }
  return parent
}

function dataOf(name: string, text: string): unknown {
  const syntax = syntaxInFolder(name, text)
  if (syntax === undefined) {
    // Strict parsers refuse a number with a line break after it.
    const literal = text === text.trim() ? literalOf(text) : undefined
    return literal === undefined ? text : literal
  }
  try {
    return parseDocument(text.replace(/^\ufeff/, ''), syntax)
  } catch {
    return text
  }
}

/** Gives a leaf the other meaning that an error asks for. Returns false if it has none. */
function reread({ parent, name, text }: Leaf, error: ErrorObject): boolean {
  const mayBeNull = text === '' || NULL_WORD.test(text)
  if (parent[name] !== text && asksForText(text, error)) parent[name] = text
  else if (mayBeNull && String(error.params['type']).includes('null')) parent[name] = null
  else return false
  return true
}
