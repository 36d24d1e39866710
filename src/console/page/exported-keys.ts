/**
 * Keys as a file that people can read and change:
 *
 *     [{ "key": "/a", "value": "text" }, { "key": "/b\\xff", "base64": "AAE=" }]
 *
 * Names are written as the page shows them, values that are no text as base64.
 */

import { fromBase64, fromShown, fromText, shown, toBase64, toText, type Bytes } from './bytes.ts'

export interface KeyPair {
  readonly key: Bytes
  readonly value: Bytes
}

/** One entry, to stand in a list. */
export function exportedKey({ key, value }: KeyPair): string {
  const text = toText(value)
  const told = text === undefined ? { base64: toBase64(value) } : { value: text }
  return JSON.stringify({ key: shown(key), ...told })
}

/** Throws an error that says what is wrong with the file. */
export function importedKeys(file: string): KeyPair[] {
  const list: unknown = JSON.parse(file)
  if (!Array.isArray(list)) throw new Error('[{ "key": …, "value": … }, …]')
  return list.map((entry: unknown, i) => {
    const { key, value, base64 } = (entry ?? {}) as Readonly<Record<string, unknown>>
    if (typeof key === 'string' && key !== '') {
      if (typeof value === 'string') return { key: fromShown(key), value: fromText(value) }
      if (typeof base64 === 'string') return { key: fromShown(key), value: fromBase64(base64) }
    }
    throw new Error(`${i + 1}: { "key": …, "value": … }`)
  })
}
