/**
 * The export format, which is meant to be read and edited by people:
 *
 *     [{ "key": "/a", "value": "text" }, { "key": "/b\\xff", "base64": "AAE=" }]
 *
 * Keys are written as the page shows them, and binary values as base64.
 */

import { fromBase64, fromShown, fromText, shown, toBase64, toText, type Bytes } from './bytes.ts'

export interface KeyPair {
  readonly key: Bytes
  readonly value: Bytes
}

/** Serializes one entry of the file's array. */
export function exportedKey({ key, value }: KeyPair): string {
  const text = toText(value)
  const told = text === undefined ? { base64: toBase64(value) } : { value: text }
  return JSON.stringify({ key: shown(key), ...told })
}

/** Throws if the file is malformed. */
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
